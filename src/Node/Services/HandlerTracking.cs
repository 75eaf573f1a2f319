using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Dispatch;
using Akka.Event;

namespace Failover.Node.Services;

/// <summary>Gives every actor below a <see cref="PrimaryActorProxy"/> a <see cref="HandlerScheduler"/>.</summary>
/// <remarks>
/// Thread-safe. Akka.NET supports subclasses of its task scheduler, but installing one takes a custom actor provider or access to a
/// private field. We use the field; <c>AsyncHandlerTests</c> fail if a release of Akka.NET renames it.
/// </remarks>
internal sealed class HandlerTracking : ActorProducerPluginBase, IExtension
{
    private readonly ConcurrentDictionary<ActorPath, RunningHandlers> _byProxy = [];

    /// <summary>The first call must precede the application's actors: Akka.NET caches the plugins of each actor type.</summary>
    public static HandlerTracking For(ActorSystem system) => system.WithExtension<HandlerTracking, Provider>();

    /// <summary>Tracks the actors that are created below the proxy from now on.</summary>
    public RunningHandlers Begin(IActorRef proxy) => _byProxy[proxy.Path] = new RunningHandlers();

    public override void AfterIncarnated(ActorBase actor, IActorContext context)
    {
        if (context is not ActorCell cell || HandlersOf(cell.Self.Path.Parent) is not { } handlers)
            return;
        ref var scheduler = ref SchedulerOf(cell);
        // A restarted actor keeps its cell.
        if (scheduler is HandlerScheduler)
            return;
        if (scheduler is not null)
            context
                .GetLogger()
                .Warning("a task started in a constructor can outlive the term: call RunTask in PreStart");
        scheduler = new HandlerScheduler(cell, handlers);
    }

    private RunningHandlers? HandlersOf(ActorPath? path) =>
        path is null ? null : _byProxy.GetValueOrDefault(path) ?? HandlersOf(path.Parent);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_taskScheduler")]
    private static extern ref ActorTaskScheduler? SchedulerOf(ActorCell cell);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_plugins")]
    private static extern ref List<IActorProducerPlugin> PluginsOf(ActorProducerPipelineResolver resolver);

    private sealed class Provider : ExtensionIdProvider<HandlerTracking>
    {
        public override HandlerTracking CreateExtension(ExtendedActorSystem system)
        {
            var tracking = new HandlerTracking();
            // Register would modify the list in place while actors that start on other threads enumerate it.
            ref var plugins = ref PluginsOf(system.ActorPipelineResolver);
            Volatile.Write(ref plugins, [.. plugins, tracking]);
            return tracking;
        }
    }
}
