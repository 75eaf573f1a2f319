using System.Diagnostics;
using System.Globalization;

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
    private readonly StoredMap _entries;
    private readonly Expirations? _expirations;

    public ReplicatedMap()
        : this(StoredMap.Empty, Instant.Zero) { }

    /// <param name="now">When the time to live of what is there begins anew: a key may live longer than it should, never shorter. Null: nobody will ask when keys are due.</param>
    public ReplicatedMap(StoredMap entries, Instant? now)
    {
        _entries = entries.Copy();
        if (now is not { } begins)
            return;
        Now = begins;
        _expirations = new Expirations(entries, begins);
    }

    /// <summary>This replica's clock. It only says when keys are due; what a command does never depends on it.</summary>
    public Instant Now { get; set; }

    /// <summary>When the next key's time is over.</summary>
    public Instant? NextExpiry => _expirations?.Next;

    /// <summary>A key whose time is over is there until its deletion is committed, and zero would mean that it stays.</summary>
    private static readonly TimeSpan Shortest = TimeSpan.FromMilliseconds(1);

    public int Count => _entries.Count;

    /// <summary>How much memory the map takes, roughly.</summary>
    public long Size => _entries.Size;

    /// <summary>The map as it is now; later commands do not show in it.</summary>
    public StoredMap Snapshot() => _entries.Copy();

    /// <summary>Adds what another replica's map has, part by part.</summary>
    public void Load(ImmutableArray<KeyValuePair<Bytes, StoredValue>> entries)
    {
        foreach (var (key, value) in entries)
            Set(key, value.Json, value.Ttl, value.Version);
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
        switch (command)
        {
            case Command.Barrier:
                return CommandResult.None.Instance;
            case Command.Put put:
                return Put(put, sequence);
            case Command.Delete delete:
                return Delete(delete);
            case Command.Update update:
                foreach (var (key, value) in update.Entries)
                    Set(key, value, default, sequence);
                return new CommandResult.Updated(sequence, update.Entries.Length);
            case Command.Add add:
                return Add(add, sequence);
            case Command.Transaction transaction:
                return Carry(transaction, sequence);
            default:
                throw new UnreachableException($"Unhandled command: {command}");
        }
    }

    private CommandResult Put(Command.Put put, long sequence)
    {
        if (put.IfVersion is { } expected && VersionOf(put.Key) is var actual && actual != expected)
            return new CommandResult.VersionMismatch(actual);
        var count = Count;
        Set(put.Key, put.Value, put.Ttl, sequence);
        return new CommandResult.Stored(sequence, Created: Count > count);
    }

    private CommandResult Add(Command.Add add, long sequence)
    {
        var current = _entries.Find(add.Key);
        // Clients of Redis write numbers as text.
        var text = (current?.Json ?? "0").Span.Trim((byte)'"');
        if (!long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number))
            return CommandResult.NotAdded.Instance;
        var sum = (Int128)number + add.Amount;
        if (sum != (long)sum)
            return CommandResult.NotAdded.Instance;
        _entries.Set(
            add.Key,
            new StoredValue(sum.ToString(CultureInfo.InvariantCulture), sequence, current?.Ttl ?? default)
        );
        return new CommandResult.Added((long)sum);
    }

    private CommandResult Carry(Command.Transaction transaction, long sequence)
    {
        foreach (var (key, expected) in transaction.Expected)
        {
            if (VersionOf(key) is var actual && actual != expected)
                return new CommandResult.VersionMismatch(actual);
        }

        foreach (var (key, value, ttl) in transaction.Changes)
        {
            if (value is not { } set)
                Delete(new Command.Delete(key));
            else
                Set(key, set, ttl, sequence);
        }

        return new CommandResult.Updated(sequence, transaction.Changes.Length);
    }

    private CommandResult Delete(Command.Delete delete)
    {
        if (_entries.Find(delete.Key) is not { } current)
            return CommandResult.NotFound.Instance;
        if (delete.IfVersion is { } expected && expected != current.Version)
            return new CommandResult.VersionMismatch(current.Version);
        _entries.Remove(delete.Key);
        _expirations?.Set(delete.Key, default, Now);
        return CommandResult.Deleted.Instance;
    }

    private long VersionOf(Bytes key) => _entries.Find(key)?.Version ?? 0;

    private void Set(Bytes key, Bytes json, TimeSpan ttl, long sequence)
    {
        if (TimeToLive.GoesOn(ttl) && _entries.Find(key) is { } current && current.Ttl > TimeSpan.Zero)
        {
            _entries.Set(key, new StoredValue(json, sequence, current.Ttl));
            return;
        }

        ttl = TimeToLive.Anew(ttl);
        _entries.Set(key, new StoredValue(json, sequence, ttl));
        _expirations?.Set(key, ttl, Now);
    }
}
