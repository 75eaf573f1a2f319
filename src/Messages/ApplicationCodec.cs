using Failover.Core.Application;
using Failover.Messages.Wire;

namespace Failover.Messages;

/// <summary>The part of a heartbeat that describes the operator's application.</summary>
internal static class ApplicationCodec
{
    public static ApplicationReportPb ToWire(ApplicationReport report)
    {
        var server = report.Server;
        var wire = new ApplicationReportPb
        {
            Role = (int)server.Role,
            LacksData = !server.IsPromotable,
            Synchronous = server.IsSynchronous,
            Term = report.Term.Value,
            State = (int)report.State,
        };
        if (server.Position is { } position)
            wire.Position = position;
        foreach (var standby in server.Standbys)
            wire.Standbys.Add(new StandbyPositionPb { Node = standby.Node.Value, Position = standby.Position });
        if (report.Set is { } set)
            wire.Set = new()
            {
                Epoch = set.Epoch.Value,
                Nodes = { set.Nodes.Select(node => node.Value) },
                Version = set.Version,
            };
        return wire;
    }

    public static ApplicationReport FromWire(ApplicationReportPb wire) =>
        new(
            new((ServerRole)wire.Role, wire.HasPosition ? wire.Position : null)
            {
                IsPromotable = !wire.LacksData,
                IsSynchronous = wire.Synchronous,
                Standbys = [.. wire.Standbys.Select(s => new StandbyPosition(new(s.Node), s.Position))],
            },
            wire.Set is { } set
                ? new(new(set.Epoch), [.. set.Nodes.Select(node => new NodeId(node))], set.Version)
                : null,
            new(wire.Term),
            (TermState)wire.State
        );
}
