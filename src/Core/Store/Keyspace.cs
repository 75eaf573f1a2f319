using System.Runtime.InteropServices;
using Failover.Core.Memory;

namespace Failover.Core.Store;

/// <summary>
/// The map as commands see it: the committed state, overlaid with the changes of the current batch. Each change is
/// recorded as an <see cref="Effect"/>; the committed map changes only when those are applied.
/// </summary>
/// <remarks>
/// Keys and values that are passed in must not change until the next <see cref="Open"/>, and neither must the committed map. An edit
/// copies the nodes that it touches to ordinary arrays, which die with the batch, so a rollback frees nothing.
/// </remarks>
internal sealed class Keyspace
{
    private readonly Dictionary<Bytes, Item> _overlay = [];
    private readonly List<(Bytes Key, Item Before, bool WasInOverlay)> _undo = [];
    private readonly PackedBuffer _effects = new() { IsPooled = true };

    public readonly record struct Savepoint(
        int Changes,
        int EffectBytes,
        MemoryDelta MemoryDelta,
        long Allocated,
        ImmutableDictionary<Bytes, Bytes> Scripts,
        StoreSettings Settings
    );

    public StoredMap Committed { get; private set; } = StoredMap.Empty;

    /// <summary>The replicated clock, in ticks. It is constant during a batch.</summary>
    public long Now { get; private set; }

    /// <summary>Unix time in ticks, minus <see cref="Now"/>.</summary>
    public long UnixOffset { get; set; }

    /// <summary>The version of the keys that the current entry writes.</summary>
    public long Version { get; set; }

    /// <summary>The memory that was free when the batch began.</summary>
    public Capacity Capacity { get; set; } = Capacity.Unlimited;

    /// <summary>Changes count as a consumer's, which may grow the data up to the hard limit.</summary>
    public bool UsesReserve { get; set; }

    /// <summary>The client of the current request has disconnected. A command that consumes data must not execute.</summary>
    public bool IsAbandoned { get; set; }

    /// <summary>The growth of the batch's finished entries.</summary>
    public MemoryDelta BatchGrowth { get; private set; }

    /// <summary>The memory that is free for the current entry.</summary>
    public Capacity Remaining => Capacity.After(BatchGrowth.Total);

    /// <summary>The current entry does not fit, and must be rolled back.</summary>
    public bool Overflows => !Remaining.Admits(MemoryDelta);

    public string OverflowReason =>
        Remaining.IsFull
            ? Remaining.Reason
            : $"the write would add {MemoryDelta.Total >> 10} KiB, and {Remaining.Reason}";

    /// <summary>The growth of the current entry.</summary>
    public MemoryDelta MemoryDelta { get; set; }

    /// <summary>Bytes of the values that the current entry's edits have created.</summary>
    public long Allocated { get; private set; }

    /// <summary>A lookup hid a key that expired after the last committed timestamp.</summary>
    public bool DependsOnTime { get; private set; }

    public ImmutableDictionary<Bytes, Bytes> Scripts { get; private set; } = ImmutableDictionary<Bytes, Bytes>.Empty;

    public StoreSettings Settings { get; private set; } = StoreSettings.Default;

    /// <summary>The current entry's effects; valid until <see cref="NextEntry"/>.</summary>
    public Bytes Effects => new(_effects.Written);

    /// <summary>The keys that the batch has changed. A deleted key has no value.</summary>
    public IReadOnlyDictionary<Bytes, Item> Changed => _overlay;

    /// <summary>Begins a batch, and discards the previous one.</summary>
    public void Open(StoredMap committed, long now)
    {
        var wasLarge = _overlay.Count > 0 && _overlay.Capacity > 4096;
        _overlay.Clear();
        NextEntry();
        if (wasLarge)
        {
            _overlay.TrimExcess();
            _undo.TrimExcess();
        }

        (Committed, Scripts, Now, DependsOnTime) = (committed, committed.Scripts, now, false);
        (Settings, BatchGrowth) = (committed.Settings, default);
    }

    public void NextEntry()
    {
        _undo.Clear();
        _effects.Clear();
        (BatchGrowth, MemoryDelta, Allocated) = (BatchGrowth + MemoryDelta, default, 0);
    }

    public Savepoint Save() => new(_undo.Count, _effects.Length, MemoryDelta, Allocated, Scripts, Settings);

    public void Rollback(in Savepoint to)
    {
        for (var i = _undo.Count - 1; i >= to.Changes; i--)
        {
            if (_undo[i].WasInOverlay)
                _overlay[_undo[i].Key] = _undo[i].Before;
            else
                _overlay.Remove(_undo[i].Key);
        }

        _undo.RemoveRange(to.Changes, _undo.Count - to.Changes);
        (_effects.Length, MemoryDelta, Allocated, Scripts, Settings) = (
            Mutant.LogRolledBack ? _effects.Length : to.EffectBytes,
            to.MemoryDelta,
            to.Allocated,
            to.Scripts,
            to.Settings
        );
    }

    /// <summary>
    /// Releases a nested savepoint, keeping only the oldest undo record of each key. Otherwise a unit that changes a large value many
    /// times would keep every version of it.
    /// </summary>
    /// <param name="kept">The keys that already have an undo record in the enclosing savepoint. This method adds to it.</param>
    public void Release(in Savepoint savepoint, ref HashSet<Bytes>? kept)
    {
        // Most units change too little for their earlier values to matter.
        if (savepoint.Changes <= 16)
            return;
        kept ??= [];
        var count = savepoint.Changes;
        for (var i = count; i < _undo.Count; i++)
        {
            if (!_undo[i].WasInOverlay || kept.Add(_undo[i].Key))
                _undo[count++] = _undo[i];
        }

        _undo.RemoveRange(count, _undo.Count - count);
    }

    /// <summary>Whether one of the <see cref="ReservedKeys"/> was changed after the savepoint.</summary>
    public bool HasChangedReserved(in Savepoint since)
    {
        for (var i = since.Changes; i < _undo.Count; i++)
        {
            if (ReservedKeys.Contains(_undo[i].Key.Span))
                return true;
        }

        return false;
    }

    /// <returns>The default if the key is absent or has expired.</returns>
    public Item Find(Bytes key)
    {
        var item = Lookup(key);
        return IsLive(item) ? item : default;
    }

    /// <summary>Whether a missing key has stayed missing since <see cref="MissingKeyWatches.Watch"/> returned the token.</summary>
    public bool HasStayedMissing(Bytes key, long token) =>
        !_overlay.ContainsKey(key) && Committed.Watches?.IsValid(key, token) == true;

    public bool IsLive(in Item item)
    {
        if (!item.IsExpiredAt(Now))
            return item.Exists;
        DependsOnTime |= !item.IsExpiredAt(Committed.Time);
        return false;
    }

    /// <summary>The live keys of a database that pass a filter, which spares reading the other items.</summary>
    public IEnumerable<Bytes> NamesIn(int database, Func<Bytes, bool> filter)
    {
        var committed = Committed.Database(database) is { } table
            ? table.Addresses.Where(at => filter(table.BorrowKey(at))).Select(table.ItemAt)
            : [];
        return committed
            .Where(item => !_overlay.ContainsKey(item.Key))
            .Concat(_overlay.Values.Where(item => ReservedKeys.TableOf(item.Key.Span) == database && filter(item.Key)))
            .Where(item => IsLive(item))
            .Select(item => item.Key);
    }

    /// <param name="deadline">0: none.</param>
    public void Set(Bytes key, in Value value, long deadline = 0)
    {
        Change(new(EffectKind.Set, key, deadline, OperandOf(value), value.Type.Tag), default);
        Fill(key, value);
    }

    /// <summary>Sets the value and keeps the deadline.</summary>
    public void Replace(Bytes key, in Value value)
    {
        Change(new(EffectKind.Replace, key, 0, OperandOf(value), value.Type.Tag), Reclaim(key));
        Fill(key, value);
    }

    /// <returns>The new value.</returns>
    public Value Edit(Bytes key, DataType type, byte operation, params ReadOnlySpan<Bytes> arguments)
    {
        var before = Mutant.EditExpired ? Find(key) : Reclaim(key);
        var value = Change(new(EffectKind.Edit, key, operation, default, type.Tag, arguments.ToArray()), before).Value;
        // Padding lets a small edit create a large string.
        Allocated += value.Tree is not { IsText: true }
            ? value.Bytes.Length
            : value.Size - (before.Value.Tree?.Size ?? 0);
        return value;
    }

    /// <param name="item">The current result of <see cref="Find"/>.</param>
    public void SetDeadline(in Item item, long deadline) => Change(new(EffectKind.Deadline, item.Key, deadline), item);

    /// <param name="source">The current result of <see cref="Find"/>.</param>
    public void Copy(in Item source, Bytes to) => Change(new(EffectKind.Copy, to, Operand: source.Key), source);

    /// <param name="notification">Null if the caller reports it otherwise.</param>
    /// <returns>Whether it existed.</returns>
    public bool Delete(Bytes key, string? notification = "del")
    {
        if (Reclaim(key) is not { Exists: true } item)
            return false;
        Change(new(EffectKind.Delete, key), item);
        if (notification is not null)
            Notify(KeyEvents.Generic, notification, key);
        return true;
    }

    /// <summary>Empties databases with one effect. It cannot be rolled back, and their memory counts as free only after the commit.</summary>
    public void Flush(DatabaseSet databases)
    {
        Invariant.Holds(_undo.Count == 0);
        Committed = Committed.Without(databases);
        foreach (var key in _overlay.Keys.Where(key => databases.Contains(ReservedKeys.TableOf(key.Span))))
            _overlay[key] = default;
        new Effect(EffectKind.Flush, Number: databases.Bits).WriteTo(_effects);
    }

    /// <summary>Like <see cref="Find"/>, but deletes an expired key: replicas apply effects without looking at the clock.</summary>
    public Item Reclaim(Bytes key)
    {
        var item = Lookup(key);
        if (!item.IsExpiredAt(Now))
            return item;
        Change(new(EffectKind.Expire, key), item);
        Notify(KeyEvents.Expired, "expired", key);
        return default;
    }

    /// <summary>Logs a keyspace notification, if its class is enabled.</summary>
    public void Notify(KeyEvents kind, string name, Bytes key)
    {
        if (Settings.Notifies(kind) && !ReservedKeys.IsStaging(key.Span))
            new Effect(EffectKind.Event, key, Operand: name).WriteTo(_effects);
    }

    public void Configure(StoreSettings settings)
    {
        Settings = settings;
        new Effect(EffectKind.Settings, Operand: settings.Encode()).WriteTo(_effects);
    }

    public void AddScript(Bytes digest, Bytes source)
    {
        if (Scripts.ContainsKey(digest))
            return;
        Scripts = Scripts.Add(digest, source);
        Grow(source.Length);
        new Effect(EffectKind.AddScript, digest, Operand: source).WriteTo(_effects);
    }

    public void ClearScripts()
    {
        Scripts = Scripts.Clear();
        new Effect(EffectKind.ClearScripts).WriteTo(_effects);
    }

    public void SetWallOffset(long offset) => new Effect(EffectKind.WallOffset, Number: offset).WriteTo(_effects);

    private Item Lookup(Bytes key) =>
        _overlay.Count > 0 && !Mutant.IgnoreOverlay && _overlay.TryGetValue(key, out var item)
            ? item
            : Committed.ItemOf(key);

    private static Bytes OperandOf(in Value value) => value.IsRebuilt ? default : value.Text;

    private void Fill(Bytes key, in Value value)
    {
        if (!value.IsRebuilt)
            return;
        foreach (var (operation, arguments) in value.Type.Rebuild(value))
            Edit(key, value.Type, operation, arguments);
    }

    private void Grow(long bytes) => MemoryDelta += new MemoryDelta(bytes, UsesReserve ? 0 : bytes);

    /// <summary>
    /// The size of the item that an effect replaces. A plain <c>SET</c> has not read it, and the cache misses of that lookup
    /// are a large part of its cost. So it gets no credit until the commit, unless memory is scarce.
    /// </summary>
    private long FreedBy(in Effect effect, in Item before) =>
        effect.Kind switch
        {
            EffectKind.Set when Capacity.IsAmpleAfter(BatchGrowth.Total + MemoryDelta.Total + effect.Operand.Length) =>
                0,
            EffectKind.Set or EffectKind.Copy => Lookup(effect.Key).Size,
            _ => before.Size,
        };

    private Item Change(in Effect effect, in Item before)
    {
        var after = effect.Result(before, Version);
        Grow(after.Size - FreedBy(effect, before));
        var isNew = Settings.Notifies(KeyEvents.New) && after.Exists && !Find(effect.Key).Exists;
        ref var slot = ref CollectionsMarshal.GetValueRefOrAddDefault(_overlay, effect.Key, out var existed);
        _undo.Add((effect.Key, slot, existed));
        effect.WriteTo(_effects);
        if (isNew)
            Notify(KeyEvents.New, "new", effect.Key);
        return slot = after;
    }
}
