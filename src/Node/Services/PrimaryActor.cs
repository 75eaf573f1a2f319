using Akka.Actor;
using Akka.DependencyInjection;
using Akka.Hosting;
using Failover.Node.Membership;

namespace Failover.Node.Services;

/// <summary>One call of <see cref="FailoverExtensions.AddPrimaryActor{TKey}"/>.</summary>
/// <param name="Name">Of the actor, and of its lease.</param>
/// <param name="Key">By which the program finds the proxy.</param>
internal sealed record PrimaryActorType(
    string Name,
    Type Key,
    Func<ActorSystem, IActorRegistry, IDependencyResolver, PrimaryTerm, Props> Props
);

/// <summary>Has the proxy on this node run the actor for one term: what holds for services holds for the actor.</summary>
internal sealed class PrimaryActor(IEnumerable<PrimaryActorType> actors, NodeSystem node, IActorRegistry registry)
    : IPrimaryService
{
    public async Task RunAsync(PrimaryTerm term)
    {
        var actor = actors.Single(a => a.Name == term.Lease);
        var system = node.Actors;
        var proxy = await ActorRegistry.For(system).GetAsync(actor.Key, term.Lost);
        var run = new PrimaryActorRun(
            actor.Props(system, registry, DependencyResolver.For(system).Resolver, term),
            new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
        );
        proxy.Tell(run);
        await using (term.Lost.Register(() => proxy.Tell(PrimaryActorLost.Instance)))
            await run.Ended.Task;
    }
}

/// <param name="Ended">By the proxy, when the actor and its children have stopped and their handlers have finished. Fails if the actor could not go on.</param>
internal sealed record PrimaryActorRun(Props Props, TaskCompletionSource Ended);

/// <summary>The term is lost: the actor works off what it has, and ends.</summary>
internal sealed record PrimaryActorLost
{
    public static readonly PrimaryActorLost Instance = new();
}
