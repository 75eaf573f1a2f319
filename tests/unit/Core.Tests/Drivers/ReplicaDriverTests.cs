using Failover.Core.Drivers;
using Failover.Core.Voting;

namespace Failover.Core.Tests.Drivers;

/// <summary>A replica in its place among the machines of a node: what the others see of it, and when.</summary>
public sealed class ReplicaDriverTests : IReplicaHost
{
    private readonly SharedNodeStatus _nodeStatus = new(1);
    private readonly ReplicaDriver _driver;
    private readonly List<(VoterInput Told, ReplicaRole Shown)> _voterHeard = [];
    private readonly List<ReplicaEffect> _performed = [];
    private Instant? _wokenAt;
    private Action? _duringEffect;

    public ReplicaDriverTests()
    {
        var replica = new Replica(new ReplicaOptions { Self = ReplicaA, Partition = P0 }, Snapshot.Empty, []);
        _driver = new ReplicaDriver(replica, P0, _nodeStatus, TimeSpan.FromSeconds(1), this);
        _driver.Begin();
    }

    private Instant Now { get; set; }

    Instant IHost.Now => Now;

    WallTime IHost.WallNow => default;

    public TimeSpan Timeout => TimeSpan.FromSeconds(5);

    public TimeSpan DiskSilentFor { get; private set; }

    public TimeSpan LastSyncTime { get; private set; }

    [Fact]
    public void The_voter_finds_the_new_role_on_the_board_when_it_is_told()
    {
        _driver.Tell(new ReplicaInput.FormationRead(null, 0));

        Assert.Equal([(VoterInput.ReplicaChanged.Instance, ReplicaRole.Joining)], _voterHeard);
    }

    [Fact]
    public void An_input_that_an_effect_leads_to_waits_until_the_step_is_done()
    {
        _duringEffect = () =>
        {
            _duringEffect = null;
            _driver.Tell(new ReplicaInput.StorageFailed("full"));
            Assert.Equal(ReplicaRole.Joining, _driver.Replica.Role);
        };

        _driver.Tell(new ReplicaInput.FormationRead(null, 0));

        Assert.Equal(ReplicaRole.Failed, _driver.Replica.Role);
    }

    [Fact]
    public void A_host_that_breaks_in_the_middle_of_a_step_can_still_tell_the_replica_so()
    {
        _duringEffect = () => throw new InvalidOperationException("broken");
        Assert.Throws<InvalidOperationException>(() => _driver.Tell(new ReplicaInput.FormationRead(null, 0)));
        _duringEffect = null;
        _performed.Clear();

        _driver.Tell(new ReplicaInput.StorageFailed("broken"));

        Assert.Equal("broken", _nodeStatus.Of(P0)!.Fault);
        Assert.Contains(new ReplicaEffect.Became(ReplicaRole.Failed, default), _performed);
    }

    [Fact]
    public void A_replica_without_work_is_woken_to_show_that_it_lives()
    {
        Now = new Instant(TimeSpan.FromSeconds(7));

        _driver.Tell(ReplicaInput.DeadlineReached.Instance);

        Assert.Equal(Now + TimeSpan.FromSeconds(1), _wokenAt);
        Assert.Equal(Now, _nodeStatus.Of(P0)!.ActiveAt);
    }

    [Fact]
    public void One_whose_disk_hangs_does_nothing_that_counts()
    {
        Now = new Instant(TimeSpan.FromSeconds(7));
        DiskSilentFor = TimeSpan.FromSeconds(3);

        _driver.Tell(ReplicaInput.DeadlineReached.Instance);

        Assert.Equal("its disk is not responding", _nodeStatus.Of(P0)!.Fault);
        Assert.Equal(Now - DiskSilentFor, _nodeStatus.Of(P0)!.ActiveAt);
    }

    [Theory]
    [InlineData(0, 0, 500)]
    [InlineData(19, 19, 500)]
    [InlineData(500, 0, 2_500)]
    [InlineData(0, 500, 2_500)]
    [InlineData(0, 60_000, 4_500)]
    public void A_primary_waits_longer_for_a_standby_while_its_own_disk_is_slow(int last, int inFlight, int timeout)
    {
        GivenWaitingForStandby();
        (LastSyncTime, DiskSilentFor) = (Ms(last), Ms(inFlight));

        WakesAt(timeout - 1);
        Assert.Empty(_performed.OfType<ReplicaEffect.Propose>());

        WakesAt(timeout);
        Assert.IsType<Change.RemoveInSync>(Assert.Single(_performed.OfType<ReplicaEffect.Propose>()).Change);
    }

    [Theory]
    [InlineData(500, 0, 2_000)]
    [InlineData(0, 500, 1_000)]
    public void Only_completed_syncs_postpone_the_report_of_a_stall(int last, int inFlight, int stallsAt)
    {
        GivenWaitingForStandby();
        (LastSyncTime, DiskSilentFor) = (Ms(last), Ms(inFlight));

        WakesAt(500);

        Assert.Equal((At(stallsAt), Ms(500)), (_nodeStatus.Of(P0)!.StallsAt, _nodeStatus.LogSyncTime));
    }

    [Fact]
    public void The_lease_of_a_replica_that_has_ended_is_not_renewed()
    {
        _driver.End();

        Assert.True(_nodeStatus.Of(P0) is { Role: ReplicaRole.Failed, Released: true, Fault: not null });
        Assert.Equal([(VoterInput.ReplicaChanged.Instance, ReplicaRole.Failed)], _voterHeard);
    }

    private void GivenWaitingForStandby()
    {
        _driver.Tell(new ReplicaInput.FormationRead(null, 0));
        _driver.Tell(new ReplicaInput.ViewCommitted(ViewOf(1, ReplicaA, ReplicaB), 1));
    }

    private void WakesAt(int milliseconds)
    {
        Now = At(milliseconds);
        _driver.Tell(ReplicaInput.DeadlineReached.Instance);
    }

    void IProposingHost.Tell(VoterInput input) => _voterHeard.Add((input, _nodeStatus.Of(P0)!.Role));

    void IReplicaHost.Perform(ReplicaEffect effect)
    {
        _performed.Add(effect);
        _duringEffect?.Invoke();
    }

    void IReplicaHost.WakeReplica(Instant at) => _wokenAt = at;
}
