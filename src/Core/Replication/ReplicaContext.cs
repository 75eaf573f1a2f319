using Failover.Core.Application;
using Failover.Core.Consensus;
using Failover.Core.Detection;
using Failover.Core.Execution;
using Failover.Core.Leases;
using Failover.Core.Sites;
using Failover.Core.Store;

namespace Failover.Core.Replication;

/// <summary>The state shared by the parts of a <see cref="Replica"/>: its view, role and data, and the time and effects of the current step.</summary>
internal sealed class ReplicaContext(ReplicaOptions options, ReplicaData data, PublishedLease lease)
{
    private ICollection<ReplicaEffect> _effects = [];
    private View? _view;

    public ReplicaOptions Options => options;

    public ReplicaTimeouts Timeouts { get; } = new(options);

    public ReplicaMemory Memory => field ??= new(this);
    public ReplicaData Data => data;

    public ReplicatedLog Log => data.Log;

    public Instant Now => data.Now;

    public IExecutor? Executor { get; set; }

    /// <summary>Where a primary records how long its followers take; null if nothing reads that.</summary>
    public LatencyMeters? Latencies { get; set; }

    public ImmutableDictionary<NodeId, Slowness> SlowNodes { get; set; } = ImmutableDictionary<NodeId, Slowness>.Empty;

    /// <inheritdoc cref="PublishedLease.AwaitsPredecessor"/>
    public bool AwaitsPredecessor => lease.AwaitsPredecessor && !Mutant.CommitInOverlap;

    public bool HasView => _view is not null;

    public View View
    {
        get => _view ?? throw new InvalidOperationException("The replica has no view yet.");
        set => _view = value;
    }

    public Epoch Epoch => _view?.Epoch ?? default;

    /// <inheritdoc cref="Voting.SharedNodeStatus.Register"/>
    public FormationState? Register { get; set; }

    /// <inheritdoc cref="Voting.NodeReport.Application"/>
    public ApplicationReport? Application { get; set; }

    /// <summary>Null unless the formation is one of two sites.</summary>
    public SiteState? Site { get; set; }

    /// <inheritdoc cref="FormationState.CopyCount"/>
    public int Copies { get; set; }

    /// <summary>How many replicas must hold a write before it is acknowledged.</summary>
    public int MinInSync => InSyncMinimum.Of(options.MinInSync, Copies);

    /// <inheritdoc cref="ReplicaInput.ViewCommitted.ChecksLinks"/>
    public bool ChecksLinks { get; set; }

    public ReplicaRole Role { get; private set; } = ReplicaRole.Starting;

    /// <inheritdoc cref="Replica.Released"/>
    public bool Released { get; private set; }

    /// <summary>A <see cref="ReplicaInput.Flush"/> is in the host's queue.</summary>
    public bool IsFlushScheduled { get; set; }

    /// <summary>Whether the node is so much slower than its peers that it should leave the write path.</summary>
    public bool IsSlow(NodeId node) => !SlowNodes.IsEmpty && SlowNodes.GetValueOrDefault(node) is { IsOutlier: true };

    public void BeginStep(Instant now, ICollection<ReplicaEffect> effects) => (data.Now, _effects) = (now, effects);

    public void Send(NodeId to, ReplicaMessage message) => _effects.Add(new ReplicaEffect.Send(to, message));

    public void Answer(RequestToken token, RequestOutcome outcome) =>
        _effects.Add(new ReplicaEffect.Response(token, outcome));

    public void Refuse(RequestToken token, RefusalKind kind, string reason) =>
        Answer(token, new RequestOutcome.Refused(kind, reason));

    public void Propose(Change change) => _effects.Add(new ReplicaEffect.Propose(change));

    public void Note(string message) => _effects.Add(new ReplicaEffect.LogMessage(message));

    public void Emit(ReplicaEffect effect) => _effects.Add(effect);

    public void ScheduleFlush()
    {
        if (IsFlushScheduled)
            return;
        IsFlushScheduled = true;
        _effects.Add(ReplicaEffect.ScheduleFlush.Instance);
    }

    public void Become(ReplicaRole role)
    {
        if (role != ReplicaRole.Failed)
            Released = false;
        Role = role;
        _effects.Add(new ReplicaEffect.Became(role, Epoch));
    }

    public void ReleaseLease()
    {
        Released = true;
        _effects.Add(new ReplicaEffect.ReleaseLease(Epoch));
    }

    public void Delete()
    {
        Role = ReplicaRole.Failed;
        _effects.Add(ReplicaEffect.Delete.Instance);
    }

    /// <summary>Adds entries to the log, in memory and on disk.</summary>
    public void Append(ImmutableArray<LogEntry> entries)
    {
        if (data.UnloadedIn is not null)
            Restore(Snapshot.Empty);
        data.Append(entries);
        if (Options.Durable)
            _effects.Add(new ReplicaEffect.Append(entries) { Committed = data.Commit });
    }

    public void TruncateAfter(long sequence)
    {
        data.TruncateAfter(sequence);
        if (Options.Durable)
            _effects.Add(new ReplicaEffect.TruncateAfter(sequence));
    }

    /// <summary>Replaces all data, in memory and on disk.</summary>
    public void Restore(Snapshot snapshot)
    {
        data.Restore(snapshot);
        if (Options.Durable)
            _effects.Add(new ReplicaEffect.Install(snapshot));
        else
            snapshot.Entries.Unpin();
    }

    /// <summary>
    /// Applies committed entries, but not so many in one step that the replica would seem to hang: a restart may find millions.
    /// The rest follows in the next flush.
    /// </summary>
    /// <param name="unneededThrough">The last entry that no follower needs.</param>
    /// <param name="applied">Called after each entry.</param>
    public void Apply(long through, long unneededThrough = long.MaxValue, Action? applied = null)
    {
        var drivesClock = Role is ReplicaRole.Primary or ReplicaRole.Draining;
        data.Apply(Math.Min(through, data.Commit + Options.ApplyAtOnce), drivesClock, applied);
        Memory.Trim(unneededThrough);
        if (data.Commit < through)
            ScheduleFlush();
    }
}
