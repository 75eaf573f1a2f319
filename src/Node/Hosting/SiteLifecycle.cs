using Akka.Actor;
using Failover.Core.Store.Pages;
using Failover.Node.Replication;
using Failover.Node.Routing;
using Failover.Node.Sites;

namespace Failover.Node.Hosting;

/// <summary>Owns the connection to the other site, and starts what replicates from it and coordinates with it.</summary>
internal sealed class SiteLifecycle(NodeRuntime runtime, SiteSettings settings, PagePool? pages) : IDisposable
{
    private readonly OtherSite _other = new(settings);
    private readonly RemoteSiteStatus _status = new();
    private readonly CancellationTokenSource _stopping = new();

    public void StartCopier(PartitionId partition, Func<PartitionId, IActorRef?> findReplica)
    {
        var setup = new SiteCopierSetup(
            _other,
            _status,
            runtime.NodeStatus,
            runtime.Clock,
            () => runtime.StateCache.State,
            findReplica,
            runtime.Settings.DataDirectory,
            runtime.Log
        )
        {
            Pages = pages,
        };
        _ = new SiteCopier(setup, partition).Run(_stopping.Token);
    }

    public SiteService Start(NodeContext context, TailFiles tails)
    {
        var setup = new SiteSetup(
            settings,
            _other,
            _status,
            runtime.NodeStatus,
            runtime.Clock,
            context.Voter,
            () => SiteService.Report(settings.Name, context),
            runtime.StateCache
        );
        var actor = runtime.StartCritical(Props.Create(() => new SiteActor(setup)), "site");
        return new SiteService(settings, _status, tails, context, actor);
    }

    public void Dispose()
    {
        _stopping.Cancel();
        _other.Dispose();
    }
}
