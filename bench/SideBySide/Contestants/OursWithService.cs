using Failover.Bench.Failover.Scenarios;

namespace Failover.Bench.SideBySide.Contestants;

/// <summary>Three data nodes on delayed links, with a primary service that writes to a shared ledger.</summary>
internal sealed class OursWithService : Contestant
{
    /// <summary>The service writes every 100 ms, so a second instance shows within this time.</summary>
    private static readonly TimeSpan Observation = TimeSpan.FromMilliseconds(500);

    private BillingNodes? _nodes;

    private BillingNodes Nodes => _nodes ?? throw new InvalidOperationException("not started");

    public override IReadOnlyList<int> Processes => Nodes.Pids;

    public static Entrant At(TimeSpan roundTrip) =>
        new(
            $"ours, {roundTrip.TotalMilliseconds} ms",
            "defaults, three data nodes; fails if its primary service runs twice",
            [Measure.Kill, Measure.Cut],
            () => new OursWithService { RoundTrip = roundTrip }
        );

    public override async Task<int> Start(CancellationToken cancellation)
    {
        _nodes = await BillingNodes.Start(roundTrip: RoundTrip);
        await _nodes.Settled().WaitAsync(cancellation);
        return _nodes.NodeOf(_nodes.Ledger[^1].Pid);
    }

    public override IClient Connect(int server) => new Ours.Client(Nodes.Http(server));

    public override void CutFromPeers(int server) => BillingNodes.CutFromPeers(server);

    public override async Task Verify(Loss loss, long previousRule)
    {
        if (loss.Lost > 0)
            throw new InvalidOperationException($"{loss.Lost} acknowledged writes were lost");
        await Nodes.FirstAfter(previousRule);
        await Task.Delay(Observation);
        var bills = Nodes.Ledger;
        var overlaps = bills
            .Zip(bills.Skip(1))
            .Any(b => b.Second.Pid != b.First.Pid && b.Second.Epoch <= b.First.Epoch);
        if (overlaps || Nodes.Refused > 0)
            throw new InvalidOperationException("the primary service ran on two nodes at once");
    }

    public override async ValueTask DisposeAsync()
    {
        if (_nodes is not null)
            await _nodes.DisposeAsync();
        await base.DisposeAsync();
    }
}
