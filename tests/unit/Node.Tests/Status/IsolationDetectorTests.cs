namespace Failover.Node.Tests.Status;

public sealed class IsolationDetectorTests : HealthStories
{
    private readonly IsolationDetector _isolation = new();
    private readonly OutageDetector _outages;
    private bool _primaryAnswers = true;
    private Instant _now;

    public IsolationDetectorTests()
    {
        _outages = new(new ReadProbes(_ => Task.FromResult(_primaryAnswers)), configuredPartitions: 1);
        Pass(1);
    }

    [Fact]
    public void A_node_is_isolated_after_two_seconds_without_a_majority_and_until_it_has_one()
    {
        Down("a", "b");
        _primaryAnswers = false;

        Assert.False(Pass(1.8));
        Assert.False(_isolation.HasMajority);
        Assert.True(Pass(0.2));

        Begin(partitions: 1);
        Assert.False(Pass(0.2));
    }

    [Fact]
    public void A_failover_isolates_no_node_however_long_it_takes()
    {
        Down("a");
        _primaryAnswers = false;

        Assert.False(Pass(30));
    }

    [Fact]
    public void Short_pauses_of_the_other_nodes_do_not_add_up()
    {
        _primaryAnswers = false;
        for (var pause = 0; pause < 3; pause++)
        {
            Down("a", "b");
            Assert.False(Pass(1.8));
            Begin(partitions: 1);
            Assert.False(Pass(0.2));
        }
    }

    [Fact]
    public void A_pause_of_this_process_does_not_count()
    {
        _primaryAnswers = false;
        Pass(3);

        _now += TimeSpan.FromMinutes(1);
        Down("a", "b");

        Assert.False(Pass(1));
    }

    [Fact]
    public void A_node_whose_reads_succeed_keeps_its_clients()
    {
        Down("a", "b");

        Assert.False(Pass(30));
    }

    [Fact]
    public void A_node_that_has_just_started_waits_longer_for_the_others()
    {
        Down("a", "b");

        Assert.False(Pass(4.8, Evidence with { State = null }));
        Assert.True(Pass(0.2, Evidence with { State = null }));
    }

    /// <returns>Whether the node was isolated at any step.</returns>
    private bool Pass(double seconds, PartitionDiagnostics? evidence = null)
    {
        var wasIsolated = false;
        for (var end = _now + TimeSpan.FromSeconds(seconds); _now < end; )
        {
            _now += OutageDetector.StepEvery;
            _outages.Step(evidence ?? Evidence, TimeSpan.Zero, _now, default);
            _isolation.Step(evidence ?? Evidence, _outages.Outages, _now);
            wasIsolated |= _isolation.IsIsolated;
        }

        return wasIsolated;
    }
}
