using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Dispatch;
using Akka.Event;
using Failover.Client;

namespace Failover.Node.Services;

/// <summary>Knows which term an actor belongs to, and gives each such actor a <see cref="HandlerScheduler"/>.</summary>
/// <remarks>
/// Thread-safe. Akka.NET supports subclasses of its task scheduler, but installing one takes a custom actor provider or access to a
/// private field. We use the field; <c>AsyncHandlerTests</c> fail if a release of Akka.NET renames it.
/// </remarks>
internal sealed class TermActors : ActorProducerPluginBase, IExtension
{
    private readonly ConcurrentDictionary<ActorPath, Term> _byRoot = [];

    static TermActors() => WriteFence.OfActor = actor => FenceOf(Mailboxes.CellOf(actor));

    private sealed record Term(WriteFence Fence, RunningHandlers Handlers);

    /// <summary>The first call must precede the application's actors: Akka.NET caches the plugins of each actor type.</summary>
    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicConstructors, typeof(Provider))]
    public static TermActors For(ActorSystem system) => system.WithExtension<TermActors, Provider>();

    /// <returns>Null for an actor that belongs to no term.</returns>
    public static WriteFence? FenceOf(ActorCell? cell) =>
        cell is not null && cell.System.TryGetExtension<TermActors>(out var actors)
            ? actors.Find(cell.Self.Path)?.Fence
            : null;

    /// <summary>The actor that is about to be created at this path belongs to the term, and so do its descendants.</summary>
    public RunningHandlers Begin(ActorPath root, WriteFence fence) =>
        (_byRoot[root] = new Term(fence, new RunningHandlers())).Handlers;

    public override void AfterIncarnated(ActorBase actor, IActorContext context)
    {
        if (context is not ActorCell cell || Find(cell.Self.Path) is not { } term)
            return;
        ref var scheduler = ref SchedulerOf(cell);
        // A restarted actor keeps its cell.
        if (scheduler is HandlerScheduler)
            return;
        if (scheduler is not null)
            context
                .GetLogger()
                .Warning("a task started in a constructor can outlive the term: call RunTask in PreStart");
        scheduler = new HandlerScheduler(cell, term.Handlers);
    }

    private Term? Find(ActorPath? path) => path is null ? null : _byRoot.GetValueOrDefault(path) ?? Find(path.Parent);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_taskScheduler")]
    private static extern ref ActorTaskScheduler? SchedulerOf(ActorCell cell);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_plugins")]
    private static extern ref List<IActorProducerPlugin> PluginsOf(ActorProducerPipelineResolver resolver);

    private sealed class Provider : ExtensionIdProvider<TermActors>
    {
        public override TermActors CreateExtension(ExtendedActorSystem system)
        {
            var actors = new TermActors();
            // Register would modify the list in place while actors that start on other threads enumerate it.
            ref var plugins = ref PluginsOf(system.ActorPipelineResolver);
            Volatile.Write(ref plugins, [.. plugins, actors]);
            return actors;
        }
    }
}
