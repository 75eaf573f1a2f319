using System.Runtime.CompilerServices;
using Failover.Core.Legacy;

namespace Failover.Core.Store;

/// <summary>A value with the sequence of the entry that wrote it: a deleted and re-created key never repeats a version.</summary>
/// <param name="Json">The value as JSON text.</param>
/// <param name="Version">The writing entry's log sequence, plus its epoch after a restore; larger is later.</param>
/// <param name="Ttl">Its time to live: for how long it stays after it was written. Zero: until it is deleted. See also <see cref="TimeToLive"/>.</param>
public readonly record struct StoredValue(Bytes Json, long Version, TimeSpan Ttl = default);

/// <summary>The replicated dictionary: what the committed entries of one partition add up to.</summary>
/// <remarks>One owner applies.</remarks>
public sealed class ReplicatedMap
{
    /// <summary>Reporting the keys of a larger flush would hold up every request on the replica's thread.</summary>
    internal const int MaxReportedFlush = 100_000;

    private readonly StoredMap _entries;
    private Expirations? _expirations;
    private Keyspace? _keys;

    public ReplicatedMap()
        : this(StoredMap.Empty, Instant.Zero) { }

    /// <param name="now">When the time to live of what is there begins anew: a key may live longer than it should, never shorter. Null: nobody will ask when keys are due.</param>
    public ReplicatedMap(StoredMap entries, Instant? now)
    {
        _entries = entries.Copy();
        if (now is not { } begins)
            return;
        Now = begins;
        _expirations = entries.Time == 0 ? new Expirations(entries, begins) : null;
    }

    /// <summary>This replica's clock. It only says when keys are due; what a command does never depends on it.</summary>
    public Instant Now { get; set; }

    /// <summary>When the next key's time is over.</summary>
    public Instant? NextExpiry => _expirations?.Next;

    /// <summary>A key whose time is over is there until its deletion is committed, and zero would mean that it stays.</summary>
    private static readonly TimeSpan Shortest = TimeSpan.FromMilliseconds(1);

    public int Count => _entries.Count;

    /// <summary>The live state, for the owner's thread only.</summary>
    internal StoredMap Entries => _entries;

    internal IChangeSink? Changes { get; set; }

    /// <summary>How much memory the map takes, roughly.</summary>
    public long Size => _entries.Size;

    /// <summary>The map as it is now; later commands do not show in it.</summary>
    public StoredMap Snapshot() => _entries.Copy();

    /// <summary>Adds what another replica's map has, part by part.</summary>
    public void Load(ImmutableArray<KeyValuePair<Bytes, StoredValue>> entries)
    {
        foreach (var (key, value) in entries)
        {
            _entries.Set(key, value);
            _expirations?.Set(key, value.Ttl, Now);
        }
    }

    /// <param name="key">Or the name of a page of <see cref="KeyList"/>.</param>
    /// <returns>With what is left of its time to live.</returns>
    public StoredValue? Find(Bytes key) =>
        _entries.Find(key) is not { } value ? KeyList.Answer(key, _entries)
        : value.Ttl > TimeSpan.Zero && _expirations?.Of(key) is { } due
            ? value with
            {
                Ttl = due - Now > Shortest ? due - Now : Shortest,
            }
        : value;

    /// <summary>What deletes the keys whose time is over, unless they have been written again.</summary>
    public IEnumerable<Command.Delete> Expire() =>
        _expirations
            ?.Order.TakeWhile(next => next.At <= Now)
            .Select(next => new Command.Delete(next.Key, _entries.Find(next.Key)!.Value.Version))
        ?? [];

    /// <param name="command">What to do.</param>
    /// <param name="sequence">The version of all that the entry writes.</param>
    public CommandResult Apply(Command command, long sequence)
    {
        if (command is Command.Effects executed)
        {
            ApplyExecuted(executed.Time, executed.Changes, sequence);
            return executed.Result;
        }

        // Before format 6 the log holds commands, which every replica executes.
        _keys ??= new Keyspace();
        _keys.Open(_entries, _entries.Time);
        _keys.Version = sequence;
        var result = MapCommands.Execute(command, _keys);
        for (var reader = new PackedReader(_keys.Effects.Memory); !reader.IsAtEnd; )
        {
            var effect = Effect.Read(ref reader);
            Apply(effect, sequence);
            if (effect.Kind is EffectKind.Set or EffectKind.Delete)
                _expirations?.Set(effect.Key, new TimeSpan(effect.Number), Now);
        }

        return result;
    }

    /// <param name="effects">Must never change, because the sink may keep slices of them.</param>
    internal void ApplyExecuted(long time, Bytes effects, long version)
    {
        Invariant.Holds(time >= _entries.Time);
        (_entries.Time, _expirations) = (time, null);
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
    }

    /// <summary>The most common effect. Reporting the log's copy of the item saves reading it back from the map.</summary>
    private void SetSmall(in Effect set, long version)
    {
        var item = new Item(set.Key, new Value(DataType.Of(set.Type), set.Operand), version, set.Number);
        _entries.Store(item);
        if (!ReservedKeys.IsStaging(set.Key.Span))
            Changes?.Changed(ChangeKind.Written, item);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Flush(DatabaseSet databases, long version)
    {
        var removed = _entries.Flush(databases);
        if (Changes is not { } changes)
            return;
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
        var item = effect.ApplyTo(_entries, version);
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
