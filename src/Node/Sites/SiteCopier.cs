using System.Diagnostics;
using Akka.Actor;
using Failover.Core.Membership;
using Failover.Core.Replication;
using Failover.Core.Store.Pages;
using Failover.Node.Replication;

namespace Failover.Node.Sites;

/// <summary>
/// Copies one partition's log from the active site, while this node is the partition's primary at the standby site. The replica checks that
/// each batch continues its log, so lost, duplicate or late batches are harmless.
/// </summary>
internal sealed class SiteCopier(SiteCopierSetup setup, PartitionId partition)
{
    /// <summary>How often an idle copier checks for work.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>How long to wait for this site to store a batch or a snapshot.</summary>
    private static readonly TimeSpan StoreTimeout = TimeSpan.FromSeconds(60);

    private string? _fault;

    public async Task Run(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                if (Leads)
                    await Copy(stop);
                else
                    setup.PeerStatus.Copies.TryRemove(partition, out _);
            }
            catch (Exception failed)
                when (failed is HttpRequestException or IOException or InvalidDataException or AskTimeoutException)
            {
                Note(failed.Message);
            }
            catch (OperationCanceledException) when (!stop.IsCancellationRequested)
            {
                Note("the other site stopped responding");
            }

            await Task.Delay(PollInterval, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Whether this node's replica is the one that copies.</summary>
    private bool Leads =>
        setup.State()?.ViewOf(partition) is { Follows: true } view
        && setup.NodeStatus.Of(partition) is { Role: ReplicaRole.Primary } replica
        && replica.Epoch == view.Epoch
        && setup.PeerStatus.Newest?.Mismatch is null;

    /// <summary>Identifies the requesting site, because the other site's addresses may have been reassigned.</summary>
    private string OwnPair =>
        $"pair={setup.State()!.Site!.Pair}&partitions={setup.State()!.Views.Count}&level={setup.State()!.Level}";

    private void Note(string fault)
    {
        if (_fault is null)
            setup.Log.LogNotCopied(partition, fault);
        _fault = fault;
    }

    private async Task Copy(CancellationToken stop)
    {
        if (setup.NodeStatus.Of(partition) is not { Last: var last })
            return;
        await using var stream = await setup.Other.Open($"/site/log/{partition}?after={last}&{OwnPair}", stop);
        if (stream is null)
        {
            await Adopt(stop);
            return;
        }

        while (Leads)
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stop);
            timeout.CancelAfter(LogStream.KeepAliveInterval * 4);
            var frame = await LogStream.Read(stream, timeout.Token);
            var heardAt = setup.Clock.Now;
            _fault = null;
            if (frame.Entries is [.., var newest])
            {
                if (await Ask(token => new ReplicaInput.Copy(token, last, frame.Entries)) is not RequestOutcome.Copied)
                    return;
                last = newest.Position;
            }

            var missing = frame.Commit - last.Sequence;
            var levelAt = missing <= 0 ? heardAt : setup.PeerStatus.Copies.GetValueOrDefault(partition)?.LevelAt;
            setup.PeerStatus.Copies[partition] = new(missing, levelAt ?? Instant.Zero);
        }
    }

    /// <summary>Installs a snapshot, because this log has diverged or the other site no longer has the next entries.</summary>
    private async Task Adopt(CancellationToken stop)
    {
        var started = Stopwatch.GetTimestamp();
        var file = Path.Combine(setup.Directory, $"incoming-{partition}");
        try
        {
            await using (
                var stream = await setup.Other.Open($"/site/snapshot/{partition}?{OwnPair}", stop, StoreTimeout)
            )
            await using (var copy = PrivateFiles.Open(file, FileMode.Create, FileShare.None))
            {
                await (stream ?? throw new InvalidDataException("no snapshot was received")).CopyToAsync(copy, stop);
            }

            var snapshot = SnapshotFile.Read(LocalDisk.Instance, file, setup.Pages).Snapshot;
            if (await Ask(token => new ReplicaInput.Adopt(token, snapshot)) is RequestOutcome.Copied)
                setup.Log.LogAdopted(partition, snapshot.At, Stopwatch.GetElapsedTime(started).TotalSeconds);
        }
        finally
        {
            File.Delete(file);
        }
    }

    private async Task<RequestOutcome> Ask(Func<RequestToken, ReplicaInput.SiteRequest> make) =>
        setup.Replica(partition) is { } replica
            ? (await replica.Ask<Response>(new SiteRequestMessage(make), StoreTimeout)).Outcome
            : RequestOutcome.NotPrimary.Instance;
}

/// <summary>The dependencies of the copiers.</summary>
/// <param name="Directory">Where an incoming snapshot is stored temporarily.</param>
internal sealed record SiteCopierSetup(
    OtherSite Other,
    RemoteSiteStatus PeerStatus,
    Core.Voting.SharedNodeStatus NodeStatus,
    MonotonicClock Clock,
    Func<Core.Consensus.FormationState?> State,
    Func<PartitionId, IActorRef?> Replica,
    string Directory,
    ILogger Log
)
{
    /// <summary>Where a received snapshot is loaded, so that the replica can take it over.</summary>
    public PagePool? Pages { get; init; }
}

internal static partial class SiteLog
{
    [LoggerMessage(
        1,
        LogLevel.Warning,
        "partition {Partition} cannot currently be copied from the other site: {Trouble}"
    )]
    public static partial void LogNotCopied(this ILogger log, PartitionId partition, string trouble);

    [LoggerMessage(
        2,
        LogLevel.Information,
        "partition {Partition} was copied in full, up to {Position}, in {Seconds:0.0} s"
    )]
    public static partial void LogAdopted(this ILogger log, PartitionId partition, Position position, double seconds);
}
