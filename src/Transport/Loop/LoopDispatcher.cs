using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;

namespace Failover.Transport.Loop;

/// <summary>
/// Runs actors on an <see cref="ActorLoop"/>, so that neither messages between them nor socket reads switch threads.
/// </summary>
internal sealed class LoopDispatcher : MessageDispatcher
{
    /// <summary>Heartbeats, votes and the register.</summary>
    public const string Heartbeats = "failover-lifeline-dispatcher";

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

    /// <param name="id"><see cref="Heartbeats"/> or <see cref="Data"/>.</param>
    /// <exception cref="SettingsException">The configuration has another dispatcher there.</exception>
    public static ActorLoop LoopOf(ActorSystem system, string id = Heartbeats) =>
        system.Dispatchers.Lookup(id) is LoopDispatcher dispatcher
            ? dispatcher.Loop
            : throw new SettingsException(
                $"{id}.type must stay \"{typeof(LoopDispatcherConfigurator).FullName}, Failover.Transport\""
            );

    protected override void ExecuteTask(IRunnable run) => Loop.Execute(run);

    // Akka.NET calls this when the dispatcher is idle. The loop also serves sockets, so it stops with the system.
    protected override void Shutdown() { }
}

/// <summary>Named in HOCON; Akka.NET creates one per dispatcher.</summary>
internal class LoopDispatcherConfigurator : MessageDispatcherConfigurator
{
    private readonly LoopDispatcher _dispatcher;

    public LoopDispatcherConfigurator(Config config, IDispatcherPrerequisites prerequisites)
        : base(config, prerequisites) => _dispatcher = new LoopDispatcher(this);

    public override MessageDispatcher Dispatcher() => _dispatcher;
}
