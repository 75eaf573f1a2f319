using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Failover.Node.Http;

/// <summary>The node's own HTTP listener, as opposed to the ports of an application that embeds the node.</summary>
internal sealed class OwnListener
{
    public ListenOptions? Options { get; set; }

    /// <summary>Null if the node shares the application's listener. A free port is known once the server has bound it.</summary>
    public int? Port => Options?.IPEndPoint?.Port;
}
