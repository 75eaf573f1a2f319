using Akka.Actor;

namespace Failover.Node.Services;

/// <summary>
/// The drains of a proxy's partitions. One may begin before the term's actor has started, and must then keep it from getting messages
/// that the move would interrupt.
/// </summary>
/// <remarks>Only the proxy calls it.</remarks>
internal sealed class DrainRequests(ProxyLinks links, IActorRef proxy)
{
    private readonly List<Drain> _drains = [];

    /// <summary>Sent to the proxy if the move does not happen.</summary>
    /// <param name="Epoch">The last epoch whose actors it pauses.</param>
    /// <param name="Paused">The actors that have started since.</param>
    public sealed record Drain(PartitionId Partition, long Epoch, List<HostedActor> Paused);

    /// <param name="actor">The partition's current or last actor.</param>
    public void Begin(DrainActor request, HostedActor? actor)
    {
        // The replica may have learned of its promotion before the proxy.
        var view = links.State?.ViewOf(request.Partition);
        var epoch = (view?.Epoch.Value ?? 0) + (view?.Primary.Node == links.Setup.Self ? 0 : 1);
        var drain = new Drain(request.Partition, epoch, []);
        _drains.Add(drain);

        var drained = new TaskCompletionSource<Action>();
        drained.Task.ContinueWith(
            resume => request.Done.SetResult(resume.Result + (() => proxy.Tell(drain))),
            TaskScheduler.Default
        );
        if (actor is null)
            drained.SetResult(() => { });
        else
            actor.Drain(request with { Done = drained });
    }

    public void OnStarted(HostedActor actor, long epoch)
    {
        _drains.RemoveAll(drain => drain.Partition == actor.Partition && drain.Epoch < epoch);
        foreach (var drain in _drains.Where(drain => drain.Partition == actor.Partition))
        {
            actor.StartPaused();
            drain.Paused.Add(actor);
        }
    }

    public void OnCancelled(Drain drain)
    {
        _drains.Remove(drain);
        drain.Paused.ForEach(actor => proxy.Tell(new HostedActor.Resumed(actor)));
    }
}
