using Akka.TestKit;

namespace Failover.MultiNode;

/// <summary>The base of specs that run whole nodes in this process, each with its own actor system, ports and directory.</summary>
/// <remarks>The spec's actor system holds only probes, so that they outlive the nodes that they watch.</remarks>
public abstract class MultiNodeSpec()
    : Akka.TestKit.Xunit.TestKit(
        $"akka.loglevel = WARNING, akka.test.single-expect-default = {Journal.Timeout.TotalSeconds} s"
    ),
        INoImplicitSender
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private readonly List<TestFormation> _formations = [];

    /// <summary>Adds the nodes' logs to the output of a failed spec.</summary>
    protected override void AfterAll()
    {
        if (TestContext.Current is { TestState.Result: TestResult.Failed, TestOutputHelper: { } output })
            _formations.ForEach(formation => output.WriteLine(formation.Log));
        base.AfterAll();
    }

    /// <inheritdoc cref="TestFormation.Bootstrap"/>
    internal async Task<Formation> StartFormation(FormationPlan? plan = null, bool atOnce = false)
    {
        plan ??= new FormationPlan();
        var nodes = new TestFormation(plan.ToOptions()) { Supervises = false };
        _formations.Add(nodes);
        return await Formation.Attach(this, await nodes.Bootstrap(atOnce), plan);
    }

    /// <summary>TestKit's wait with a shorter interval. An exception is retried.</summary>
    internal Task AwaitAssertAsync(Action assertion) => AwaitAssertAsync(assertion, interval: PollInterval);

    /// <summary>TestKit's wait with a shorter interval. An exception fails the spec at once.</summary>
    internal Task AwaitConditionAsync(string description, Func<Task<bool>> condition) =>
        AwaitConditionAsync(condition, RemainingOrDefault, PollInterval, description);
}
