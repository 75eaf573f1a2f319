using Failover.Core.Store;

namespace Failover.Core.Replication;

/// <summary>The state of a standby or a joining replica in one epoch. It stores and applies what the primary sends.</summary>
internal sealed class StandbyState(ReplicaContext context, SwitchoverState switchover)
{
    private readonly ReplicaData _data = context.Data;
    private readonly ReplicatedLog _log = context.Log;

    /// <summary>Up to here the log is known to match the primary's. Later entries may be from an older primary.</summary>
    private long _verified;

    /// <summary>The primary's commit position, capped at <see cref="_verified"/>.</summary>
    private long _toApply;

    /// <summary>The sequence whose acknowledgement the primary awaits; null if there is none. It is 0 for a probe of an empty log.</summary>
    private long? _ackOwed;
    private IncomingSnapshot? _snapshot;
    private IncomingChunks? _chunks;

    /// <summary>The size of the snapshot that it is receiving.</summary>
    public long SnapshotBytes => _snapshot?.Size ?? 0;

    /// <summary>When to ask the primary again to bring this replica up to date. Each of its messages postpones that.</summary>
    public Instant? AttachAgainAt { get; private set; }

    private ReplicaId Self => context.Options.Self;

    private ReplicaRole RoleInView => context.View.Contains(Self) ? ReplicaRole.Standby : ReplicaRole.Joining;

    public void Start()
    {
        if (context.View.Follows)
            _data.Clock.Reset();
        _data.IsUnconfirmed &= !Mutant.ConfirmEarly;
        context.Become(RoleInView);
        Attach();
    }

    /// <summary>Frees the parts of a snapshot that will not be completed.</summary>
    public void DiscardSnapshot()
    {
        _snapshot?.Discard();
        _snapshot = null;
    }

    public void OnViewChanged()
    {
        if (RoleInView == context.Role || context.View.Primary == Self)
            return;
        context.Become(RoleInView);

        // The primary may have forgotten a replica that it removed from the in-sync set.
        if (context.Role == ReplicaRole.Joining)
            Attach();
    }

    public void OnDeadline()
    {
        if (AttachAgainAt <= context.Now)
            Attach();
    }

    public void OnMessage(ReplicaMessage message)
    {
        switch (message)
        {
            case ReplicaMessage.Replicate replicate:
                OnReplicate(replicate);
                break;
            case ReplicaMessage.SnapshotPart part:
                OnSnapshotPart(part);
                break;
            case ReplicaMessage.Part chunk:
                OnChunk(chunk);
                break;
            case ReplicaMessage.Placed placed:
                OnPlaced(placed);
                break;
            default:
                break; // Sent to this replica while it was still the primary.
        }
    }

    public void ApplyCommitted()
    {
        context.Apply(_toApply);
        switchover.RecordPhases();
    }

    public void AcknowledgeStored()
    {
        var stored = Math.Min(_data.Persisted.Sequence, _verified);
        if (!(stored >= _ackOwed))
            return;
        _ackOwed = null;
        SendToPrimary(
            new ReplicaMessage.Ack(context.Epoch, Self, stored)
            {
                Run = context.Options.Run,
                PlacedAt = context.View.PlacedAt,
                Pause = context.Memory.Pacer.PauseAfter(context.Now),
            }
        );
    }

    private void SendToPrimary(ReplicaMessage message) => context.Send(context.View.Primary.Node, message);

    /// <summary>A primary that has forgotten this replica sends nothing, so it attaches again after two missed keep-alives.</summary>
    private void PostponeAttach() => AttachAgainAt = context.Now + (context.Timeouts.KeepAlive * 2);

    private void Attach()
    {
        AttachAgainAt = context.Now + context.Timeouts.Reply;
        SendToPrimary(
            new ReplicaMessage.Attach(context.Epoch, Self, _log.Epochs, _log.Last) { Run = context.Options.Run }
        );
    }

    private void OnReplicate(ReplicaMessage.Replicate replicate)
    {
        if (!_log.Agrees(replicate.Previous))
        {
            // The primary finds where the logs diverge, and sends from there.
            Attach();
            return;
        }

        // A primary that addresses an earlier process has not registered this one, which must attach again.
        if (replicate.For is not { Value: > 0 } run || run == context.Options.Run)
            PostponeAttach();
        DiscardSnapshot();
        if (!TryAppend(replicate.Entries))
            return;
        if (replicate.Clock > 0)
            _data.Clock.Observe(context.Epoch, replicate.Clock, isCurrent: true, context.Now);
        var last = replicate.Previous.Sequence + replicate.Entries.Length;
        _verified = Math.Max(_verified, last);
        if (_data.IsUnconfirmed && Confirms(replicate))
            _data.IsUnconfirmed = false;
        _toApply = Math.Min(replicate.Commit, _verified);

        // The primary waits for the new entries to be stored, not for the previous ones to be applied.
        if (replicate.Entries is [var first, ..] && EntryCodec.IsExecuted(first) && _data.Commit < _toApply)
            context.ScheduleFlush();
        else
            context.Apply(_toApply);
        switchover.RecordPhases();
        if (replicate.Confirm || replicate.Entries.Length > 0)
        {
            _ackOwed = Math.Max(_ackOwed ?? 0, last);
            AcknowledgeStored();
        }
    }

    /// <summary>
    /// A log that was read from disk is complete once it has everything committed and the epoch's barrier, and the primary has
    /// stopped counting the acknowledgements of an earlier process.
    /// </summary>
    private bool Confirms(ReplicaMessage.Replicate replicate) =>
        (replicate.For ?? context.Options.Run) == context.Options.Run
        && _verified >= replicate.Commit
        && (context.View.Follows || _log.Agrees(new Position(context.Epoch, _verified)));

    /// <summary>Makes the log match the primary's entries, and truncates those of an older primary.</summary>
    /// <returns>False if that would truncate a committed entry.</returns>
    private bool TryAppend(ImmutableArray<LogEntry> entries)
    {
        var first = 0;
        while (
            first < entries.Length
            && (
                _log.Agrees(entries[first].Position)
                || (Mutant.KeepDivergedTail && entries[first].Sequence <= _log.Last.Sequence)
            )
        )
            first++;
        if (first == entries.Length)
            return true;

        var shared = entries[first].Sequence - 1;
        if (shared < _data.Commit)
        {
            StartOver(shared);
            return false;
        }

        if (shared < _log.Last.Sequence)
        {
            if (DivergedEntries.MayBeAcknowledged(context, shared, entries[first].Position.Epoch))
                DivergedEntries.SetAside(context, shared);
            context.TruncateAfter(shared);
        }

        context.Append(first == 0 ? entries : entries[first..]);
        return true;
    }

    /// <summary>
    /// The primary lacks entries that this replica has applied: its promotion was forced, or its disk lost them. They go to a tail file,
    /// and this replica copies the primary's map.
    /// </summary>
    /// <param name="shared">The last sequence that both logs agree on.</param>
    private void StartOver(long shared)
    {
        // An in-sync replica may be promoted at any moment, so it must not be empty. Without a reply the primary removes it.
        if (context.View.Contains(Self))
            return;
        DivergedEntries.SetAside(context, shared);
        context.Emit(new ReplicaEffect.Lost(_data.Commit - shared));
        context.Note($"gives up entries up to {_log.Last} that the primary {context.View.Primary.Node} does not have");
        Restore(Snapshot.Empty);
        Attach();
    }

    private void OnSnapshotPart(ReplicaMessage.SnapshotPart part)
    {
        // Installing a delayed copy of a snapshot would discard the acknowledged entries that followed it.
        var isOutdated = part.At.Sequence <= Math.Max(_data.Commit, _verified) && _log.Agrees(part.At);
        if (!isOutdated && part.Index == 0 && _snapshot?.At != part.At)
        {
            DiscardSnapshot();
            _snapshot = new IncomingSnapshot(part.At, context.Options.Pages);
        }

        if (isOutdated || _snapshot is not { } incoming || incoming.At != part.At || part.Index > incoming.NextIndex)
        {
            Attach();
            return;
        }

        PostponeAttach();
        var isNext = part.Index == incoming.NextIndex;
        if (isNext)
        {
            incoming.Add(part);
            if (!context.Memory.FitsBesideData(incoming.Size) && MayUnloadFor(part))
                UnloadFor(part);
            context.Memory.RequireCapacityForSnapshot(incoming.Size);
        }

        SendToPrimary(new ReplicaMessage.SnapshotAck(context.Epoch, Self, part.At, part.Index));
        if (!isNext || !part.Final)
            return;
        var snapshot = incoming.Complete(part.Epochs);
        DivergedEntries.SetAside(context, snapshot.At, snapshot.Epochs);
        Restore(snapshot);
        AcknowledgeStored();
    }

    /// <summary>The view may be outdated, so only a missing committed entry proves that nobody counts on this replica.</summary>
    private bool MayUnloadFor(ReplicaMessage.SnapshotPart part) =>
        _log.Last != Position.Zero
        && !_log.Agrees(part.At)
        && !context.View.Contains(Self)
        && context.Site is null
        && !part.Epochs.IsEmpty;

    /// <summary>The files stay until the snapshot is installed, so a restart brings the old data back.</summary>
    private void UnloadFor(ReplicaMessage.SnapshotPart part)
    {
        DivergedEntries.SetAside(context, part.At, part.Epochs);
        context.Note("drops its outdated data from memory, to make room for a snapshot");
        _data.Unload(context.Epoch);
        (_verified, _toApply, _ackOwed) = (0, 0, null);
    }

    private void Restore(Snapshot snapshot)
    {
        (_snapshot, _toApply) = (null, 0);
        _verified = snapshot.At.Sequence;
        _ackOwed = _verified > 0 ? _verified : null;
        context.Restore(snapshot);
    }

    private void OnChunk(ReplicaMessage.Part chunk)
    {
        PostponeAttach();
        if (chunk.TransferId < _chunks?.Id)
            return;
        if (chunk.TransferId != _chunks?.Id)
            _chunks = new IncomingChunks(chunk.TransferId, chunk.Length);
        _chunks.Add(chunk.Offset, chunk.Content.Memory);
        SendToPrimary(new ReplicaMessage.PartTaken(context.Epoch, Self, chunk.TransferId, _chunks.Received));
    }

    private void OnPlaced(ReplicaMessage.Placed placed)
    {
        // The message names no incarnation, so it cannot confirm a log that was read from disk.
        if (_log.Agrees(placed.At))
        {
            OnReplicate(new(placed.Epoch, placed.At, [], placed.Commit, Confirm: true) { For = default(Incarnation) });
        }
        else if (_chunks?.Id == placed.TransferId && _chunks.Complete(placed.Rest.Memory) is { } entry)
        {
            _chunks = null;
            OnReplicate(new(placed.Epoch, placed.Previous, [entry], placed.Commit) { For = default(Incarnation) });
        }
        else
        {
            Attach(); // The primary then sends the whole entry.
        }
    }
}
