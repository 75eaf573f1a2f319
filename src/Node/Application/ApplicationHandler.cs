using Failover.Core.Application;
using Failover.Node.Membership;

namespace Failover.Node.Application;

/// <summary>Runs the operator's two programs that promote and demote an application.</summary>
internal sealed class ApplicationHandler
{
    private readonly ExternalCommand _becomePrimary;
    private readonly ExternalCommand _becomeStandby;
    private readonly NodeId _node;
    private readonly string _token;
    private readonly PeerDirectory _directory;

    /// <param name="token">Gives the programs access to the node's HTTP API.</param>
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

    /// <param name="set">Null if it has not been read.</param>
    public Task<StepResult> Run(
        DesiredRole desired,
        ApplicationStep.Call call,
        EligibleSet? set,
        CancellationToken abort
    )
    {
        var isPrimary = call.Role == ApplicationRole.Primary;
        List<(string, string)> environment =
        [
            ("FAILOVER_ROLE", isPrimary ? "primary" : "standby"),
            ("FAILOVER_ACTION", call.Action.ToString().ToLowerInvariant()),
            ("FAILOVER_SYNC", string.Join(' ', call.Sync)),
            ("FAILOVER_ELIGIBLE", string.Join(' ', set?.Nodes ?? [])),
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

    /// <summary>Strips the URL brackets from an IPv6 address, because the programs expect a bare host.</summary>
    private string HostOf(NodeId? node) => _directory.HostOf(node)?.Trim('[', ']') ?? "";
}
