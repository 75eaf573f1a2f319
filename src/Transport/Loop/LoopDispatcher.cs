using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;

namespace Failover.Transport.Loop;

/// <summary>
/// Runs its actors on one thread of its own: what one tells the other costs no switch of threads. Sockets can be waited for on
/// the same thread, so that what comes in needs no second wake-up.
/// </summary>
internal sealed class LoopDispatcher : MessageDispatcher
{
    /// <summary>Heartbeats, votes and the register.</summary>
    public const string Lifeline = "failover-lifeline-dispatcher";

    /// <summary>Requests, replication, and the connections to the other nodes.</summary>
    public const string Data = "failover-data-dispatcher";

    public LoopDispatcher(LoopDispatcherConfigurator configurator)
        : base(configurator)
    {
        Throughput = configurator.Config.GetInt("throughput", DefaultThroughput);
        Loop = new ActorLoop(configurator.Config.GetString("id", Data), ReportFailure);
        configurator.Prerequisites.Settings.System.WhenTerminated.ContinueWith(
            _ => Loop.Dispose(),
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default
        );
    }

    public ActorLoop Loop { get; }

    /// <param name="id"><see cref="Lifeline"/> or <see cref="Data"/>.</param>
    /// <exception cref="SettingsException">The configuration has another dispatcher there.</exception>
    public static ActorLoop LoopOf(ActorSystem system, string id = Lifeline) =>
        system.Dispatchers.Lookup(id) is LoopDispatcher dispatcher
            ? dispatcher.Loop
            : throw new SettingsException(
                $"{id}.type must stay \"{typeof(LoopDispatcherConfigurator).FullName}, Failover.Transport\""
            );

    protected override void ExecuteTask(IRunnable run) => Loop.Execute(run);

    // Said whenever no actor is left for a while; the loop serves connections as well, and ends with the system.
    protected override void Shutdown() { }
}

/// <summary>Named in the configuration; the engine makes one for each dispatcher of an actor system.</summary>
internal class LoopDispatcherConfigurator : MessageDispatcherConfigurator
{
    private readonly LoopDispatcher _dispatcher;

    public LoopDispatcherConfigurator(Config config, IDispatcherPrerequisites prerequisites)
        : base(config, prerequisites) => _dispatcher = new LoopDispatcher(this);

    public override MessageDispatcher Dispatcher() => _dispatcher;
}
