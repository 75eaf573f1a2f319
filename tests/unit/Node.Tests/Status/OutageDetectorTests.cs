using Failover.Core.Voting;

namespace Failover.Node.Tests.Status;

public sealed class OutageDetectorTests : HealthStories
{
    private readonly List<(PartitionId Partition, Instant At, TaskCompletionSource<bool> Reply)> _reads = [];
    private readonly OutageDetector _detector;
    private Func<PartitionId, bool> _answers = _ => true;
    private TimeSpan _roundTrip;
    private Instant _now;

    public OutageDetectorTests() => _detector = new(new ReadProbes(Read), configuredPartitions: 1);

    [Theory]
    [InlineData(1, 0)]
    [InlineData(1, 300)]
    [InlineData(1024, 0)]
    [InlineData(1024, 300)]
    public void A_silent_primary_shows_within_two_seconds_for_all_its_partitions(int partitions, int roundTripMs)
    {
        Begin(partitions);
        _roundTrip = TimeSpan.FromMilliseconds(roundTripMs);
        Assert.Empty(Pass(10));
        Assert.InRange(_reads.Count, 25, 50);

        _answers = _ => false;
        Assert.Equal([OutageCause.NoReply], Pass(1.8));
        Assert.Equal(partitions, _detector.Outages!.Single().Partitions.Length);

        Pass(10);
        Assert.InRange(_reads.Count(read => !read.Reply.Task.IsCompleted), 1, 8);
        _answers = _ => true;
        Assert.Empty(Pass(1));
    }

    [Fact]
    public void One_silent_partition_does_not_implicate_the_others()
    {
        Begin(partitions: 4);
        _answers = partition => partition.Value != 2;

        Pass(2);

        Assert.Equal(2, _detector.Outages!.Single().Partitions.Single().Value);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_ordinary_failover_adds_no_outage(bool isFull)
    {
        Reports("a", r => r with { Unavailability = isFull ? UnavailabilityCause.Full : UnavailabilityCause.None });
        var before = Pass(3);

        Down("a");
        _answers = _ => false;

        Assert.Equal(before, Pass(0.8));
        Assert.Contains(OutageCause.NoPrimary, Pass(0.6));
    }

    [Fact]
    public void A_stall_stays_reported_while_a_switchover_from_the_stalled_primary_begins()
    {
        Reports("a", r => r with { Unavailability = UnavailabilityCause.Stalled });
        Assert.Equal([OutageCause.Stalled], Pass(1));

        // The reply to the last read before the switchover arrives with the report of it.
        Reports("a", r => r with { Role = Core.Replication.ReplicaRole.Draining });
        Assert.Equal([OutageCause.Stalled], Pass(0.2));

        _answers = _ => false;
        for (var step = 0; step < 8; step++)
            Assert.NotEmpty(Pass(0.2));
        Assert.Equal([OutageCause.Promoting], Pass(0.2));
    }

    [Fact]
    public void A_cause_that_comes_and_goes_does_not_restart_the_grace_period()
    {
        _answers = _ => false;
        for (var step = 0; step < 7; step++)
        {
            Reports("a", r => r with { Released = !r.Released });
            Pass(0.2);
        }

        Assert.Single(_detector.Outages!);
    }

    [Fact]
    public void A_pause_of_this_process_is_not_blamed_on_the_primary()
    {
        Pass(1);
        _answers = _ => false;
        _now += TimeSpan.FromMinutes(1);

        Assert.Empty(Pass(0.2));
    }

    [Fact]
    public void Replies_overrule_an_outdated_heartbeat()
    {
        Reports("a", r => r with { Role = ReplicaRole.Promoting });

        Assert.Empty(Pass(5));
    }

    [Fact]
    public void A_known_outage_of_many_partitions_is_one_line_and_is_not_probed()
    {
        Begin(partitions: 1024);
        Reports("a", r => r with { Unavailability = UnavailabilityCause.NoLease });
        _answers = _ => false;
        Pass(2);
        _reads.ForEach(read => read.Reply.SetResult(false));
        _reads.Clear();

        Pass(5);

        Assert.Empty(_reads);
        Assert.StartsWith(
            "1024 partitions (0, 1, 2, 3, ...): the primary a has no lease; ",
            HealthMessages.Line(_detector.Outages!.Single()),
            StringComparison.Ordinal
        );
    }

    private Task<bool> Read(PartitionId partition)
    {
        _reads.Add((partition, _now, new()));
        return _reads[^1].Reply.Task;
    }

    /// <returns>Every cause that was reported meanwhile.</returns>
    private HashSet<OutageCause> Pass(double seconds)
    {
        HashSet<OutageCause> causes = [];
        for (var end = _now + TimeSpan.FromSeconds(seconds); _now < end; )
        {
            _now += _detector.NextStepIn;
            foreach (var read in _reads.Where(read => _answers(read.Partition) && _now - read.At >= _roundTrip))
                read.Reply.TrySetResult(true);
            _detector.Step(Evidence, _roundTrip, _now, default);
            causes.UnionWith(_detector.Outages?.Select(outage => outage.Diagnosis.Cause) ?? []);
        }

        return causes;
    }
}
