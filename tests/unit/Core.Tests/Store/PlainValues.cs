using System.Globalization;
using Failover.Core.Store;
using Failover.Core.Store.Hashes;
using Failover.Core.Store.Records;
using Failover.Core.Store.Sets;
using Failover.Core.Store.SortedSets;
using Failover.Core.Store.Streams;
using Failover.Core.Store.Strings;

namespace Failover.Core.Tests.Store;

/// <summary>The model of a value: its elements in order. A string has one, and a list's have no name.</summary>
internal sealed record PlainValue(DataType Type, ImmutableList<(string Name, string Content)> Elements)
{
    public static PlainValue Of(Value value)
    {
        var records = value.Type is RecordType ? new RecordSequence(value) : default;
        IEnumerable<(string, string)> elements = value.Type switch
        {
            HashType => HashType.Fields(value).Select(field => ($"{field.Name}", $"{field.Value}")),
            SetType => records.All.Select(record => ($"{SetType.MemberOf(record)}", "")).Order(),
            SortedSetType => new ScoredSet(records)
                .Range(0, records.Count / 2)
                .Select(s => ($"{s.Member}", $"{s.Score}"))
                .Order(),
            StreamType => records.All.Select(StreamEntry.Read).Select(entry => ($"{entry.Id}", $"{entry.Fields[0]}")),
            RecordType => records.All.Select(record => ("", $"{record}")),
            _ => [("", $"{value.Text}")],
        };
        return new(value.Type, [.. elements]);
    }

    public bool Equals(PlainValue? other) => Type == other?.Type && Elements.SequenceEqual(other.Elements);

    public override int GetHashCode() => Elements.Count;
}

/// <summary>Makes the same random edit to a value in the store and to its model.</summary>
internal sealed class RandomEdits(Random random, Keyspace keys)
{
    public static readonly DataType[] Types =
    [
        DataType.String,
        DataType.Json,
        DataType.Hash,
        DataType.List,
        DataType.UnorderedSet,
        DataType.SortedSet,
        DataType.Stream,
    ];

    private ulong _nextId;

    /// <returns>Null if nothing is left.</returns>
    public PlainValue? Edit(Bytes key, PlainValue before)
    {
        if (before.Type.IsText)
            return EditText(key, before);
        var size = random.Next(8) == 0 ? 150 : 3;
        var start = random.Next(before.Elements.Count + 1);
        var removed = Math.Min(before.Elements.Count - start, random.Next(60) == 0 ? int.MaxValue : random.Next(size));
        (string, string)[] added = [.. Enumerable.Range(0, random.Next(size + 1)).Select(_ => (Name(key), Text()))];
        var (kept, gone) = (before.Elements.RemoveRange(start, removed), before.Elements.GetRange(start, removed));
        var after = before.Type switch
        {
            HashType => EditHash(key, kept, gone, added),
            SetType or SortedSetType => EditMembers(key, before.Type, kept, gone, added),
            _ => EditSequence(key, before.Type, kept, start, removed, added),
        };
        return after.IsEmpty ? null : before with { Elements = after };
    }

    /// <summary>Some keys have nearly only integers, of any width. Others that look like one must stay text.</summary>
    private string Name(Bytes key) =>
        key.Span[^1] % 2 == 0 ? $"n{random.Next(2_000)}"
        : random.Next(1_000) == 0 ? random.GetItems(["-0", "+1", "01", " 1", "9223372036854775808"], 1)[0]
        : random.Next(200) == 0 ? $"{random.GetItems([long.MinValue, long.MaxValue, 1L << 31, -129, 128], 1)[0]}"
        : $"{random.Next(-1_000, 1_000)}";

    private string Text() =>
        new((char)random.Next('a', 'z'), random.Next(100) == 0 ? random.Next(12_000) : random.Next(1, 60));

    private PlainValue EditText(Bytes key, PlainValue before)
    {
        var part = Text() + new string('x', random.Next(4) == 0 ? random.Next(90_000) : 1);
        if (before.Elements is not [(_, var text)] || before.Type == DataType.Json || random.Next(8) == 0)
        {
            keys.Set(key, new Value(before.Type, part));
            return before with { Elements = [("", part)] };
        }

        var at = random.Next(text.Length + 5_000);
        keys.Edit(key, DataType.String, StringType.Overwrite, StringType.Offset(at), part);
        text = text.PadRight(at + part.Length, '\0');
        return before with { Elements = [("", text[..at] + part + text[(at + part.Length)..])] };
    }

    private ImmutableList<(string Name, string Content)> EditHash(
        Bytes key,
        ImmutableList<(string Name, string Content)> kept,
        ImmutableList<(string Name, string)> gone,
        (string Name, string Content)[] added
    )
    {
        if (!gone.IsEmpty)
            keys.Edit(key, DataType.Hash, HashType.Remove, [.. gone.Select(field => new Bytes(field.Name))]);
        if (added.Length > 0)
            keys.Edit(
                key,
                DataType.Hash,
                HashType.Set,
                [.. added.SelectMany(field => new Bytes[] { field.Name, field.Content })]
            );
        var fields = new OrderedDictionary<string, string>();
        foreach (var (name, content) in kept.Concat(added))
            fields[name] = content;
        return [.. fields.Select(field => (field.Key, field.Value))];
    }

    private ImmutableList<(string Name, string Content)> EditMembers(
        Bytes key,
        DataType type,
        ImmutableList<(string Name, string Content)> kept,
        ImmutableList<(string Name, string)> gone,
        (string Name, string Content)[] added
    )
    {
        var scored = added
            .DistinctBy(member => member.Name)
            .Select(member => (member.Name, Content: type is SetType ? "" : $"{member.Content.Length % 7}"))
            .ToArray();
        Splice(key, type, edit =>
        {
            foreach (var (name, _) in gone)
            {
                if (type is SortedSetType)
                    Assert.True(new ScoredSet(edit.Before).Remove(edit, name));
                else if (SetType.Contains(edit.Before, SetType.RecordOf(name), out var index))
                    edit.Remove(index);
            }
        });
        Splice(key, type, edit =>
        {
            if (type is SetType)
                SetType.Add(edit, scored.Select(member => new Bytes(member.Name)));
            else
                Array.ForEach(scored, member =>
                    new ScoredSet(edit.Before).Set(
                        edit,
                        new(member.Name, double.Parse(member.Content, CultureInfo.InvariantCulture))
                    )
                );
        });
        return [.. scored.UnionBy(kept, member => member.Name).Order()];
    }

    private ImmutableList<(string Name, string Content)> EditSequence(
        Bytes key,
        DataType type,
        ImmutableList<(string Name, string Content)> kept,
        int start,
        int removed,
        (string Name, string Content)[] added
    )
    {
        var isStream = type is StreamType;
        var entries = Array.ConvertAll(added, element => new StreamEntry(new(++_nextId, 0), [element.Content]));
        Splice(key, type, edit =>
        {
            edit.Remove(start, removed);
            foreach (var entry in entries)
            {
                if (isStream)
                    edit.Put(entry);
                else
                    edit.Insert(start, entry.Fields[0]);
            }
        });
        return kept.InsertRange(
            isStream ? kept.Count : start,
            entries.Select(entry => (isStream ? $"{entry.Id}" : "", $"{entry.Fields[0]}"))
        );
    }

    private void Splice(Bytes key, DataType type, Action<RecordEdit> collect)
    {
        var edit = new RecordEdit(new RecordSequence(keys.Find(key).Value));
        collect(edit);
        if (!edit.IsEmpty)
            keys.Edit(key, type, RecordType.Splice, edit.Encode());
    }
}
