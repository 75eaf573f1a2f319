using Failover.Core.Application;

namespace Failover.Core.Tests.Application;

/// <summary>The runs of node b. Each story sets the key and the handler's report, and compares the steps.</summary>
public sealed class ApplicationReplicationTests
{
    private static readonly RunConditions Paused = new() { IsPaused = true, PrimaryServes = true };

    private ApplicationReplication _replication = new(B);
    private EligibleSet _key = EligibleSet.Parse("1 a b c", version: 1)!;
    private string? _prints = "role=standby position=10";

    /// <summary>Steps that begin with this text fail.</summary>
    private string? _fails;

    public ApplicationReplicationTests() => Standby(primary: null);

    [Fact]
    public void A_handler_without_a_report_gets_one_call_per_run_also_in_a_pause()
    {
        (_replication, _prints) = (new(B), null);

        Assert.Equal(["Standby Demote"], Standby(A));
        Assert.Equal(["Standby Observe"], Standby(A, Paused, isNew: true));
        Assert.Equal(["Primary Observe"], Primary());
        Assert.Null(_replication.Report);
    }

    [Fact]
    public void A_successor_waits_for_all_members_and_drops_them_only_once_it_is_promoted()
    {
        Serves(10);

        Assert.Equal(["read", "write 2 b a c", "Primary Promote a c", "write 2 b", "Primary Sync"], Primary());
        Assert.True(_replication.Report!.Serves);
    }

    [Fact]
    public void A_failed_promotion_leaves_every_member_eligible()
    {
        _fails = "Primary Promote";

        Assert.Equal(["read", "write 2 b a c", "Primary Promote a c", "failed"], Primary());
        Assert.Equal(TermState.Failed, _replication.Report!.State);
    }

    [Fact]
    public void A_server_that_fails_after_serving_is_lost_for_the_rest_of_its_term()
    {
        Serves(10);
        Primary();
        (_fails, _prints) = ("Primary Promote", "role=stopped");

        Primary();
        Primary();

        Assert.Equal(TermState.Lost, _replication.Report!.State);
    }

    [Theory]
    [InlineData("1 a c")]
    [InlineData("3 c b")]
    public void A_node_outside_the_set_is_not_promoted(string key)
    {
        _key = EligibleSet.Parse(key, version: 2)!;

        Assert.Equal(["read", "Standby Demote", "failed"], Primary());
        Assert.Equal(TermState.Refused, _replication.Report!.State);
    }

    [Theory]
    [InlineData("read")]
    [InlineData("write")]
    public void Nothing_is_promoted_without_the_store(string step)
    {
        _fails = step;

        Assert.DoesNotContain(Primary(), done => done.StartsWith("Primary", StringComparison.Ordinal));
    }

    [Fact]
    public void The_first_primary_must_have_data()
    {
        (_key, _prints) = (EligibleSet.Absent, "role=stopped eligible=no");
        Assert.Equal(["read", "Primary Observe", "failed"], Primary());
        Assert.Equal(TermState.Refused, _replication.Report!.State);

        Serves(10);
        Assert.Equal(["read", "Primary Observe", "write 2 b", "Primary Promote"], Primary());
    }

    [Fact]
    public void A_primary_keeps_waiting_for_a_lost_standby_until_the_set_is_written()
    {
        GivenPrimaryOfAll();
        Serves(10, "c:10");

        _fails = "write";
        Assert.Equal(["read", "Primary Promote a c", "write 2 b c", "failed"], Primary());

        _fails = null;
        Assert.Equal(["read", "write 2 b a c", "Primary Promote a c", "write 2 b c", "Primary Sync c"], Primary());
    }

    [Fact]
    public void A_standby_joins_once_it_has_the_writes_that_did_not_wait_for_it()
    {
        GivenPrimaryAlone();

        Serves(20, "a:15");
        Assert.Equal(["read", "Primary Promote", "Primary Sync a"], Primary());

        Serves(30, "a:20");
        Assert.Equal(["read", "Primary Promote a", "write 2 b a"], Primary());
    }

    [Fact]
    public void Writes_do_not_wait_for_a_standby_that_is_far_behind_or_has_diverged()
    {
        GivenPrimaryAlone();

        Serves(10, "a:9");

        Assert.Equal(["read", "Primary Promote"], Primary());
    }

    [Fact]
    public void An_admission_that_may_still_commit_is_fenced_before_the_primary_stops_waiting()
    {
        GivenPrimaryAlone();
        Serves(10, "a:10");
        _fails = "write";
        Assert.Equal(["read", "Primary Promote", "Primary Sync a", "write 2 b a", "failed"], Primary());

        _fails = null;
        Serves(10);

        Assert.Equal(["read", "write 2 b", "Primary Promote"], Primary());
    }

    [Theory]
    [InlineData("yes", "2 b a c")]
    [InlineData("no", "2 b c")]
    public void Only_an_asynchronous_standby_leaves_the_set_when_it_lags(string synchronous, string key)
    {
        GivenPrimaryOfAll();
        _prints = $"role=primary position=20 standby=a:9 standby=c:10 synchronous={synchronous}";

        Primary();

        Assert.Equal(key, _key.ToString());
    }

    [Fact]
    public void A_standby_follows_only_a_serving_primary_that_leads_the_set()
    {
        Assert.Equal(["read", "Standby Demote"], Standby(C));
        Assert.Equal(["read", "Standby Demote"], Standby(A, new()));
        Assert.Equal(["read", "Standby Follow"], Standby(A));
    }

    [Fact]
    public void A_demotion_does_not_wait_for_the_store_and_its_stopped_server_is_not_unhealthy()
    {
        GivenPrimaryOfAll();
        _prints = "role=stopped";

        Assert.Equal(["Standby Demote"], Standby(C));
        Assert.Equal((TermState.HandedOver, true), (_replication.Report!.State, _replication.IsLeftStopped));
    }

    [Fact]
    public void Without_a_majority_a_primary_continues_while_every_synchronous_standby_follows()
    {
        GivenPrimaryOfAll();
        Assert.Equal(["Primary Observe"], Standby(primary: null));
        Assert.True(_replication.Report!.Serves);

        Serves(10, "c:10");
        Assert.Equal(["Primary Observe", "Standby Demote"], Standby(primary: null));
    }

    [Theory]
    [InlineData("no", false)]
    [InlineData("yes", true)]
    public void An_asynchronous_or_stopping_primary_needs_its_lease(string synchronous, bool isStopping)
    {
        _prints = $"role=primary position=10 standby=a:10 standby=c:10 synchronous={synchronous}";
        Primary();

        Assert.Equal(["Standby Demote"], Standby(primary: null, new() { NeedsLease = isStopping }));
    }

    [Fact]
    public void In_a_pause_a_stopped_standby_stays_stopped_even_if_its_node_restarts()
    {
        Standby(A);
        _prints = "role=stopped";

        Assert.Equal(["read", "Standby Observe"], Standby(A, Paused));
        Assert.Equal(["Standby Observe"], Standby(A, Paused, isNew: true));
        Assert.Equal(["read", "Standby Observe"], Standby(A, Paused));
        Assert.Equal(["read", "Standby Follow"], Standby(A));
    }

    /// <summary>The server starts in the background, and may be eligible before its node's next run.</summary>
    [Fact]
    public void A_pause_also_leaves_a_standby_alone_whose_node_has_not_seen_it_join()
    {
        (_key, _prints) = (EligibleSet.Parse("1 a", version: 2)!, "role=stopped");
        Assert.Equal(["read", "Standby Follow"], Standby(A));

        Assert.Equal(["read", "Standby Observe"], Standby(A, Paused));
    }

    [Fact]
    public void In_a_pause_a_primary_drops_a_stopped_standby_and_is_not_started()
    {
        GivenPrimaryOfAll();
        Serves(10, "c:10");
        Assert.Equal(["read", "Primary Sync a c", "write 2 b c", "Primary Sync c"], Primary(Paused));

        _prints = "role=stopped";
        Assert.Equal(["read", "Primary Sync c"], Primary(Paused));
    }

    [Fact]
    public void A_switchover_in_a_pause_is_completed()
    {
        Standby(A);
        Standby(A, Paused);
        Serves(10);

        Assert.Contains("Primary Promote a c", Primary(Paused));
        Assert.Equal(["read", "Primary Sync"], Primary(Paused));
    }

    [Fact]
    public void A_copy_is_made_once_and_only_from_a_serving_primary()
    {
        Standby(A);

        Assert.Equal(["read", "Standby Demote"], Standby(A, new() { WantsCopy = true }));
        Assert.Equal(["read", "Standby Reinit"], Standby(A));
        Assert.Equal(["read", "Standby Follow"], Standby(A));
    }

    [Theory]
    [InlineData("role=standby color=red", true)]
    [InlineData("role=standby position=", true)]
    [InlineData("position=1", false)]
    [InlineData("role=master", false)]
    [InlineData("role=primary position=-1", false)]
    [InlineData("role=primary standby=a", false)]
    [InlineData("role=standby eligible=false", false)]
    [InlineData("role=standby eligible", false)]
    public void A_report_needs_a_role_and_valid_values(string words, bool isValid) =>
        Assert.Equal(isValid, HandlerReport.Parse($"{HandlerReport.Prefix} {words}") is not null);

    private void GivenPrimaryOfAll()
    {
        Serves(10, "a:10", "c:10");
        Primary();
    }

    private void GivenPrimaryAlone()
    {
        Serves(10);
        Primary();
    }

    private void Serves(long position, params string[] standbys) =>
        _prints =
            $"role=primary synchronous=yes position={position}{string.Concat(standbys.Select(s => $" standby={s}"))}";

    private List<string> Primary(RunConditions? conditions = null) =>
        Run(new(ApplicationRole.Primary, new(2), B), conditions ?? new());

    /// <param name="isNew">The node has just restarted.</param>
    private List<string> Standby(NodeId? primary, RunConditions? conditions = null, bool isNew = false)
    {
        if (isNew)
            _replication = new(B);
        return Run(new(ApplicationRole.Standby, new(1), primary), conditions ?? new() { PrimaryServes = true });
    }

    private List<string> Run(DesiredRole desired, RunConditions conditions)
    {
        List<string> steps = [];
        var step = _replication.Begin(desired, conditions);
        while (step is not ApplicationStep.End)
        {
            steps.Add(
                step switch
                {
                    ApplicationStep.Write write => $"write {write.Set}",
                    ApplicationStep.Call call => $"{call.Role} {call.Action} {string.Join(' ', call.Sync)}".Trim(),
                    _ => "read",
                }
            );
            var failure = _fails is not null && steps[^1].StartsWith(_fails, StringComparison.Ordinal) ? "error" : null;
            step = _replication.Continue(Execute(step, failure));
        }

        return step is ApplicationStep.End { Failure: null } ? steps : [.. steps, "failed"];
    }

    private StepResult Execute(ApplicationStep step, string? failure)
    {
        if (step is ApplicationStep.Call)
            return new(failure) { Report = HandlerReport.Parse($"{HandlerReport.Prefix} {_prints}") };
        if (step is ApplicationStep.Write write && failure is null)
        {
            Assert.Equal(_key.Version, write.Set.Version);
            _key = write.Set with { Version = _key.Version + 1 };
        }

        return new(failure) { Set = failure is null ? _key : null };
    }
}
