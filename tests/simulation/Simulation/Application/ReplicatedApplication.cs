using Failover.Core.Application;
using Failover.Simulation.Nodes;

namespace Failover.Simulation.Application;

/// <summary>An operator's database with a server on each data node, its faults, and the checks on what it acknowledges.</summary>
/// <remarks>The eligible set is one register here, available while partition 0 serves. The other checks cover the store itself.</remarks>
internal sealed class ReplicatedApplication(World world)
{
    public const string LossRule = "the application loses no acknowledged commit";
    public const string OneWriterRule = "two servers never acknowledge at once";
    public const string ProgressRule = "the application recovers without an operator";

    private static readonly TimeSpan _tick = TimeSpan.FromMilliseconds(20);

    /// <summary>Enough for several back-offs after failed promotions.</summary>
    private static readonly TimeSpan _recoveryTime = TimeSpan.FromMinutes(3);

    private readonly Server[] _servers = [.. world.Machines.Where(m => m.HasData).Select(m => new Server(m))];
    private long _commits;

    /// <summary>The latest acknowledgement. <c>Index</c> is the commit's place in the log.</summary>
    private (Server By, TimeSpan PromotedAt, TimeSpan At, int Index, long Commit)? _last;

    public SeededRandom Random { get; } = new(world.Scenario.Seed ^ 0xA11CE);

    public EligibleSet Set { get; private set; } = EligibleSet.Absent;

    /// <summary>This machine's writes of the set time out without effect.</summary>
    public Machine? CannotWrite { get; set; }

    /// <summary>The server that has just acknowledged a commit; null if none has.</summary>
    public Machine? Writer => _last is { } last && world.Now - last.At <= _tick * 2 ? last.By.Machine : null;

    public bool IsWell => Writer is not null && Set.Nodes.Length == _servers.Length;

    public Server On(Machine machine) => _servers[machine.Index];

    public void Tick()
    {
        world.After(_tick, Tick);
        if (world.Now < world.Scenario.FaultsFor && Random.Chance(0.01))
            InjectFault(Random.Pick(_servers), world.Now + Random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(3)));
        foreach (var primary in _servers.Where(s => s.Role == ServerRole.Primary))
        {
            primary.Log.Add(++_commits);
            var standbys = StandbysOf(primary);
            foreach (var standby in standbys)
                standby.Log.AddRange(primary.Log.Skip(standby.Log.Count).Take(Random.Pick([0, 1, 4, 100])));
            var held = primary
                .Sync.Select(node => Array.Find(standbys, s => s.Machine.Name == node)?.Log.Count ?? 0)
                .Append(primary.Log.Count)
                .Min();
            if (held > primary.Acknowledged)
                Acknowledge(primary, held);
        }
    }

    public HandlerReport ReportOf(Server server) =>
        new(server.Role, server.Role == ServerRole.Stopped ? null : server.Log.Count)
        {
            IsSynchronous = true,
            Standbys = [.. StandbysOf(server).Select(s => new StandbyPosition(s.Machine.Name, s.Log.Count))],
        };

    public bool ReachesStore(Machine from) =>
        world.Ledgers[0].NewestView is { } view
        && world.MachineOf(view.Primary.Node) is { Paused: false, Process: { } process } primary
        && process.NodeStatus.LeaseOf(default).Current.HeldUntil > process.Now
        && world.Network.Connected(from, primary);

    /// <returns>False if the key has another version.</returns>
    public bool TryStore(EligibleSet set)
    {
        if (set.Version != Set.Version)
            return false;
        Set = set with { Version = set.Version + 1 };
        if (world.Logs)
            world.Log($"eligible: {Set}");
        return true;
    }

    public void DemandProgress()
    {
        CannotWrite = null;
        foreach (var server in _servers)
            server.ReplicationFailsUntil = server.PromotionFailsUntil = TimeSpan.Zero;
        if (!world.RunUntil(world.Now + _recoveryTime, () => IsWell))
            throw new Violation(
                ProgressRule,
                $"the set is {Set}, and the servers are {string.Join(", ", _servers.Select(s => s.Role))}"
            );
    }

    private Server[] StandbysOf(Server primary) =>
        Array.FindAll(_servers, s =>
            (primary.Role, s.Role) is (ServerRole.Primary, ServerRole.Standby)
            && s.Upstream == primary
            && world.Now >= s.ReplicationFailsUntil
            && world.Network.Connected(s.Machine, primary.Machine)
            && s.IsPrefixOf(primary)
        );

    private void InjectFault(Server server, TimeSpan until)
    {
        var kind = Random.Below(4);
        if (kind == 0)
            server.ReplicationFailsUntil = until;
        if (kind is 1 or 2)
            server.PromotionFailsUntil = until;
        if (kind is 2 or 3)
            server.Role = ServerRole.Stopped;
    }

    private void Acknowledge(Server server, int through)
    {
        if (_last is { } last)
        {
            var names = $"{server.Machine.Name} acknowledges after {last.By.Machine.Name}";
            if (last.By != server && (last.At == world.Now || last.PromotedAt > server.PromotedAt))
                throw new Violation(OneWriterRule, names);
            if (server.Log.ElementAtOrDefault(last.Index) != last.Commit)
                throw new Violation(LossRule, $"{names}, but lacks commit {last.Commit}");
        }

        server.Acknowledged = through;
        _last = (server, server.PromotedAt, world.Now, through - 1, server.Log[through - 1]);
    }
}
