using Microsoft.AspNetCore.Builder;

namespace Failover.Testing;

/// <summary>The nodes of a <see cref="TestFormation"/>, and the application that they host.</summary>
public sealed record TestFormationOptions
{
    /// <summary>The number of nodes that store data and can become primary. They are named <c>app1</c>, <c>app2</c>, …</summary>
    /// <value>Default 3. A failover needs at least three nodes, counting the monitors.</value>
    public int DataNodes
    {
        get;
        init
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(value, 1, nameof(DataNodes));
            field = value;
        }
    } = 3;

    /// <summary>The number of nodes that vote but store no data. They are named <c>monitor1</c>, <c>monitor2</c>, …</summary>
    /// <value>Default 0: the data nodes run the Monitor.</value>
    public int Monitors
    {
        get;
        init
        {
            ArgumentOutOfRangeException.ThrowIfNegative(value, nameof(Monitors));
            field = value;
        }
    }

    /// <summary>Settings of every node, as <c>key=value</c>.</summary>
    public IReadOnlyList<string> Settings { get; init; } = [];

    /// <summary>
    /// Adds the application's services and actors, each time a node starts. <c>AddFailover</c> has been called, and the node's name is
    /// in the configuration as <c>failover:node</c>.
    /// </summary>
    public Action<WebApplicationBuilder>? Configure { get; init; }

    /// <summary>Adds the application's routes and middleware, each time a node starts.</summary>
    public Action<WebApplication>? ConfigureApplication { get; init; }

    /// <summary>How long a wait may take before it throws a <see cref="TimeoutException"/>.</summary>
    /// <value>Default 40 s.</value>
    public TimeSpan Timeout { get; init; } = Journal.Timeout;
}
