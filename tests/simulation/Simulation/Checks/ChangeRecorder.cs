using Failover.Core.Store;

namespace Failover.Simulation.Checks;

/// <summary>Checks that a replica reports every committed change once and in order, and nothing else.</summary>
internal sealed class ChangeRecorder : IChangeSink
{
    private readonly Replica _replica;
    private readonly List<(long Sequence, Dictionary<string, (ChangeKind Kind, Item Item)> Changes)> _entries = [];
    private Dictionary<string, (ChangeKind Kind, Item Item)> _open = [];
    private readonly List<Item> _retained = [];

    /// <summary>The keys that exist according to the reports.</summary>
    private HashSet<Bytes> _keys = [];
    private long _sequence;

    public ChangeRecorder(Replica replica)
    {
        _replica = replica;
        Reset(new Position(default, replica.Commit));
    }

    public void Changed(ChangeKind kind, in Item item)
    {
        var retained = item.Retain();
        _retained.Add(retained);
        _open[$"{item.Key}"] = (kind, retained);
        if (kind == ChangeKind.Written)
            _keys.Add(retained.Key);
        else if (!_keys.Remove(item.Key))
            throw Broken($"{item.Key} is {kind}, but did not exist");
    }

    public void Applied(Position entry)
    {
        if (entry.Sequence != ++_sequence || _keys.Count != _replica.Count)
            throw Broken($"{entry} follows {_sequence - 1}, and leaves {_keys.Count} keys instead of {_replica.Count}");

        _entries.Add((entry.Sequence, _open));
        _open = [];
    }

    public void Reset(Position at) =>
        (_sequence, _keys) = (
            at.Sequence,
            [.. _replica.Entries.Items.Select(item => new Bytes(item.Key.Span.ToArray()))]
        );

    public void Compare(Reference reference)
    {
        foreach (var (sequence, changes) in _entries)
        {
            var map = reference.At(sequence);
            if (map.Changed.Find(key => !changes.ContainsKey(key)) is { } missing)
                throw Broken($"entry {sequence} does not report {missing}");

            foreach (var (key, (kind, item)) in changes)
            {
                var expected = map.Find(key);
                if (
                    !(expected?.Matches(item) ?? !item.Exists)
                    || map.Changed.Contains(key) == (kind == ChangeKind.Expired)
                )
                    throw Broken($"entry {sequence} reports {kind} {item} instead of {expected}");
            }
        }
    }

    public void EndStep()
    {
        if (_open.Count > 0 || _sequence != _replica.Commit)
            throw Broken($"reported through {_sequence}, committed through {_replica.Commit}");

        _entries.Clear();
        // Later edits are then in place, whenever the garbage collector runs.
        _retained.ForEach(item => item.Value.Tree?.Pin?.Dispose());
        _retained.Clear();
    }

    private static Violation Broken(string what) => new("the change feed follows the log", what);
}
