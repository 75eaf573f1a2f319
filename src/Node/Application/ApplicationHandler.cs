using Failover.Core.Application;
using Failover.Node.Membership;

namespace Failover.Node.Application;

/// <summary>The operator's two programs that put an application into its role.</summary>
internal sealed class ApplicationHandler
{
    private readonly ExternalCommand _becomePrimary;
    private readonly ExternalCommand _becomeStandby;
    private readonly NodeId _node;
    private readonly string _token;
    private readonly PeerDirectory _directory;

    /// <param name="token">Opens the node's HTTP interface to the programs.</param>
    /// <exception cref="SettingsException">There is no such program.</exception>
    public ApplicationHandler(NodeId node, HandlerSettings settings, string token, PeerDirectory directory)
    {
        const string Root = "failover.application";
        (_node, _token, _directory) = (node, token, directory);
        _becomePrimary = new($"{Root}.become-primary", node, settings.BecomePrimary, settings.Timeout);
        _becomeStandby = new($"{Root}.become-standby", node, settings.BecomeStandby, settings.Timeout);
    }

    /// <summary>Null if HTTP does not use TLS.</summary>
    public HandlerCaFile? CaFile { get; init; }

    /// <returns>Null if the application is now what it was told to be, else what went wrong.</returns>
    public Task<string?> Run(DesiredRole desired, CancellationToken abort)
    {
        var isPrimary = desired.Role == ApplicationRole.Primary;
        List<(string, string)> environment =
        [
            ("FAILOVER_ROLE", isPrimary ? "primary" : "standby"),
            ("FAILOVER_EPOCH", desired.Epoch.ToString()),
            ("FAILOVER_PRIMARY", desired.Primary?.Value ?? ""),
            ("FAILOVER_PRIMARY_HOST", HostOf(desired.Primary)),
            ("FAILOVER_OTHERS", string.Join(' ', Others())),
            ("FAILOVER_ENDPOINTS", _directory.Find(_node)?.Http ?? ""),
            ("FAILOVER_TOKEN", _token),
        ];
        if (CaFile?.Refresh() is { } ca)
            environment.Add((CertificateCheck.VariableName, ca));
        return (isPrimary ? _becomePrimary : _becomeStandby).Run(abort, [.. environment]);
    }

    private IEnumerable<string> Others() =>
        _directory
            .Nodes.Values.Where(n => n.HasData && n.Node != _node)
            .Select(n => $"{n.Node}={HostOf(n.Node)}")
            .Order(StringComparer.Ordinal);

    /// <summary>An IPv6 address without the brackets that it has in URLs: programs take it as a host.</summary>
    private string HostOf(NodeId? node) => _directory.HostOf(node)?.Trim('[', ']') ?? "";
}
