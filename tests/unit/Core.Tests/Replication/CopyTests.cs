using Failover.Core.Sites;

namespace Failover.Core.Tests.Replication;

/// <summary>The primary of a site that follows: its log is a copy.</summary>
public sealed class CopyTests : ReplicaStories
{
    private const long Term1 = 1_000_001;
    private static readonly SiteState Follows = new("b", 1, "a", Formation);
    private static readonly View Copying = ViewOf(4, ReplicaA) with { Follows = true };

    [Fact]
    public void A_copy_holds_the_same_entries_at_the_same_positions()
    {
        GivenCopy();

        Spelled.Equal([Append(Put(Term1, 3))], Copies(7, Pos(Term1, 2), Put(Term1, 3)));
        Spelled.Equal([Answer(7, new RequestOutcome.Copied(Pos(Term1, 3)))], Persisted(Term1, 3));
        Assert.Equal(3, Replica.Find("k")!.Value.Version);
    }

    [Fact]
    public void Entries_that_do_not_continue_the_log_are_refused()
    {
        GivenCopy();

        Spelled.Equal([NotPrimary(7)], Copies(7, Pos(Term1, 5), Put(Term1, 6)));
        Spelled.Equal([NotPrimary(8)], Copies(8, Pos(Term1, 2), Put(Term1, 4)));
    }

    [Fact]
    public void A_site_that_follows_names_the_active_one()
    {
        GivenCopy();

        Spelled.Equal([Refused(1, RefusalKind.StandbySite, "site a is active")], Writes(1));
        Spelled.Equal([Refused(2, RefusalKind.StandbySite, "site a is active")], ReadsKey(2));
    }

    [Fact]
    public void When_its_site_becomes_active_the_primary_begins_a_new_epoch_without_failing_a_request()
    {
        GivenCopy();

        var turning = Step(Committed(Copying, 20, Follows with { Term = 2, Active = "b" }));
        Assert.Contains(Propose(new Change.BeginEpoch(P0, new(4), Alone: false)), turning);
        Assert.Empty(Writes(1));
        Step(Committed(ViewOf(2_000_001, ReplicaA), 21, Follows with { Term = 2, Active = "b" }));

        Assert.Equal(Pos(2_000_001, 3), Replica.Last);
    }

    [Fact]
    public void Entries_that_the_other_site_never_got_are_kept_before_its_log_replaces_this_one()
    {
        GivenCopy();
        var other = new Snapshot(
            Pos(2_000_001, 9),
            [Starts(Term1, 1), Starts(2_000_001, 2)],
            Core.Store.StoredMap.Empty,
            []
        );

        Assert.Contains(
            Propose(new Change.BeginEpoch(P0, new(4), Alone: true)),
            Step(new ReplicaInput.Adopt(new(7), other))
        );
        var effects = Step(Committed(Copying with { Epoch = new(5) }, 20, Follows));

        var kept = Assert.Single(effects.OfType<ReplicaEffect.KeepTail>()).Tail;
        Assert.Equal((1, Put(Term1, 2)), (kept.Shared, Assert.Single(kept.Entries)));
        Assert.True(
            effects.IndexOf(effects.OfType<ReplicaEffect.KeepTail>().First())
                < effects.IndexOf(new ReplicaEffect.Install(other))
        );
    }

    /// <summary>Primary of a copy with a barrier and one write.</summary>
    private void GivenCopy()
    {
        GivenStarted(Barrier(Term1, 1), Put(Term1, 2));
        Step(new ReplicaInput.FormationRead(null, 0));
        Step(Committed(Copying, 10, Follows));
        Assert.Equal((ReplicaRole.Primary, 2), (Replica.Role, Replica.Commit));
    }

    private ImmutableArray<ReplicaEffect> Copies(long token, Position previous, params LogEntry[] entries) =>
        Step(new ReplicaInput.Copy(new(token), previous, [.. entries]));
}
