using System.Runtime.CompilerServices;
using Failover.Core.Store.Pages;
using Failover.Core.Store.Trees;

namespace Failover.Core.Store;

/// <summary>A value and its version. A key that is deleted and re-created never repeats a version.</summary>
/// <param name="Json">The value as JSON text.</param>
/// <param name="Version">The writing entry's log sequence, plus its epoch after a restore; larger is later.</param>
/// <param name="Ttl">The time to live; zero if the key never expires. See also <see cref="TimeToLive"/>.</param>
internal readonly record struct StoredValue(Bytes Json, long Version, TimeSpan Ttl = default);

/// <summary>The state machine of one partition: the result of applying its committed entries.</summary>
/// <remarks>Only its single owner may apply entries. If it is dropped without <see cref="Free"/>, a finalizer frees its pages.</remarks>
internal sealed class ReplicatedMap
{
    /// <summary>Reporting the keys of a larger flush would block every request on the replica's thread.</summary>
    internal const int MaxReportedFlush = 100_000;

    private readonly StoredMap _entries;
    private readonly PageOwner? _owner;
    private readonly Defragmenter? _defragmenter;
    private Keyspace? _keys;

    /// <summary>Not every map reaches a replica: a transfer or a replay can end at any point.</summary>
    private sealed class PageOwner(StoredMap entries)
    {
        ~PageOwner() => Free();

        public void Free() => entries.Clear();
    }

    public ReplicatedMap()
        : this(StoredMap.Empty) { }

    public ReplicatedMap(StoredMap entries)
    {
        _entries = entries.Copy();
        _entries.Watches = null;
    }

    /// <summary>An empty map.</summary>
    /// <param name="pool">Null to allocate ordinary arrays.</param>
    public ReplicatedMap(PagePool? pool)
    {
        _entries = new StoredMap(pool is null ? null : new PageSpace(pool));
        _owner = pool is null ? null : new PageOwner(_entries);
        _defragmenter = _entries.Pages is { } space ? new Defragmenter(space) : null;
    }

    public int Count => _entries.Count;

    /// <summary>The live state, for the owner's thread only.</summary>
    internal StoredMap Entries => _entries;

    internal IChangeSink? Changes { get; set; }

    /// <summary>Approximate memory use, in bytes.</summary>
    public long Size => _entries.Size;

    /// <summary>A point-in-time copy, which later commands do not affect.</summary>
    /// <inheritdoc cref="PinChain.AddPin" path="/param"/>
    public StoredMap Snapshot(bool isRevocable = false) => _entries.Copy(isRevocable: isRevocable);

    /// <summary>The map that continues from a snapshot. Its items are copied into the pool, unless they were handed over.</summary>
    public static ReplicatedMap From(StoredMap snapshot, PagePool? pool)
    {
        if (pool is null)
            return new(snapshot);
        if (
            snapshot.Successor is { } box
            && box.Value?.Entries.Pages?.Pool == pool
            && Interlocked.Exchange(ref box.Value, null) is { } successor
        )
            return successor;
        var map = new ReplicatedMap(pool);
        foreach (var chunk in MapCodec.Encode(snapshot, chunkBytes: 32 << 10))
            MapCodec.Load(map.Entries, chunk);
        return map;
    }

    /// <summary>A last snapshot, from which the first caller of <see cref="From"/> continues with this very map.</summary>
    public StoredMap HandOver()
    {
        var snapshot = Snapshot();
        snapshot.Successor = _entries.Pages is null ? null : new(this);
        return snapshot;
    }

    /// <summary>Frees the pages that no snapshot needs. The map must not be used afterwards.</summary>
    public void Free() => _owner?.Free();

    /// <inheritdoc cref="Defragmenter.Step"/>
    public void Defragment(long extraBytes) => _defragmenter?.Step(_entries, extraBytes);

    /// <summary>Adds one part of another replica's map.</summary>
    public void Load(ImmutableArray<KeyValuePair<Bytes, StoredValue>> entries)
    {
        foreach (var (key, value) in entries)
            _entries.Set(key, value);
    }

    public StoredValue? Find(Bytes key) => _entries.Find(key);

    /// <param name="command">The command to apply.</param>
    /// <param name="sequence">The version of every key that the entry writes.</param>
    public CommandResult Apply(Command command, long sequence)
    {
        if (command is Command.Effects executed)
        {
            ApplyExecuted(executed.Time, executed.Changes, sequence);
            return executed.Result;
        }

        // A barrier, or a command from a log before format 6.
        _keys ??= new Keyspace();
        _keys.Open(_entries, _entries.Time);
        _keys.Version = sequence;
        var result = MapCommands.Execute(command, _keys);
        for (var reader = new PackedReader(_keys.Effects.Memory); !reader.IsAtEnd; )
            Apply(Effect.Read(ref reader), sequence);
        return result;
    }

    /// <param name="effects">Must never change, because the sink may keep slices of them.</param>
    internal void ApplyExecuted(long time, Bytes effects, long version)
    {
        Invariant.Holds(time >= _entries.Time);
        _entries.Time = time;
        for (var reader = new PackedReader(effects.Memory); !reader.IsAtEnd; )
        {
            var effect = Effect.Read(ref reader);
            if (effect.Kind == EffectKind.Set && effect.Operand.Length <= ItemHeap.MaxInlineBytes)
                SetSmall(effect, version);
            else if (effect.Kind == EffectKind.Flush)
                Flush(new(effect.Number), version);
            else
                Apply(effect, version);
        }

        Defragment(extraBytes: 0);
    }

    /// <summary>The most common effect. Reporting the log's copy of the item saves reading it back from the map.</summary>
    private void SetSmall(in Effect set, long version)
    {
        var item = new Item(set.Key, new Value(DataType.Of(set.Type), set.Operand), version, set.Number);
        _entries.Store(item);
        _entries.Watches?.Written(set.Key);
        if (!ReservedKeys.IsStaging(set.Key.Span))
            Changes?.Changed(ChangeKind.Written, item);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Flush(DatabaseSet databases, long version)
    {
        var removed = _entries.Flush(databases);
        if (Changes is { } changes)
            Report(removed, version, changes);
        _entries.Release(removed);
    }

    private void Report(List<KeyTable> removed, long version, IChangeSink changes)
    {
        if (removed.Sum(table => (long)table.Count) > MaxReportedFlush)
        {
            changes.Skipped();
            return;
        }

        var (notifies, name) = (_entries.Settings.Notifies(KeyEvents.Generic), new Bytes("del"));
        foreach (var item in removed.SelectMany(table => table.Items))
        {
            changes.Changed(ChangeKind.Deleted, new Item(item.Key, default, version, 0));
            if (notifies)
                changes.Notified(item.Key, name);
        }
    }

    /// <remarks>If it were inlined, the caller would clear its large stack frame for every entry.</remarks>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Apply(in Effect effect, long version)
    {
        if (
            effect.Kind == EffectKind.Edit
            && Changes is { } changes
            && _entries.ItemOf(effect.Key).Value is { Tree: not null } large
        )
            changes.Editing(large);
        var allocated = _entries.Pages?.AllocatedBytes ?? 0;
        var item = effect.ApplyTo(_entries, version);
        if (effect.Kind == EffectKind.Edit && item.Value.Tree is { } edited)
            _defragmenter?.OnEdited(edited, allocated);
        if (item.Exists)
            _entries.Watches?.Written(effect.Key);
        if (effect.ChangesKey && !ReservedKeys.IsStaging(effect.Key.Span))
            Changes?.Changed(
                item.Exists ? ChangeKind.Written
                    : effect.Kind == EffectKind.Expire ? ChangeKind.Expired
                    : ChangeKind.Deleted,
                item
            );
        else if (effect.Kind == EffectKind.Event)
            Changes?.Notified(effect.Key, effect.Operand);
    }
}
