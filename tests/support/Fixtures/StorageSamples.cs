using Failover.Core.Store;
using Failover.Core.Store.Hashes;

namespace Failover.Fixtures;

/// <summary>Entries and snapshots that tell from their content which position they belong to.</summary>
internal static class StorageSamples
{
    public static Position At(long epoch, long sequence) => new(new Epoch(epoch), sequence);

    public static LogEntry Entry(long epoch, long sequence, int valueLength = 8) =>
        new(
            At(epoch, sequence),
            Executed(
                At(epoch, sequence),
                Set($"key{sequence % 10}", $"{epoch}:{sequence}{new string('x', valueLength)}")
            ).Command,
            new SessionStamp("client", sequence, sequence, At(epoch, sequence - 1))
        );

    public static LogEntry Executed(Position at, params Effect[] effects)
    {
        var changes = new PackedBuffer();
        foreach (var effect in effects)
            effect.WriteTo(changes);
        return new(
            at,
            new Command.Effects(at.Sequence * TimeSpan.TicksPerSecond, changes.Take(), new CommandResult.Reply("+OK"))
        );
    }

    public static Effect Set(string key, string value, long deadline = 0) =>
        new(EffectKind.Set, key, deadline, value, DataType.String.Tag);

    public static Effect HashEdit(string key, byte operation, params Bytes[] arguments) =>
        new(EffectKind.Edit, key, operation, Type: DataType.Hash.Tag, Arguments: arguments);

    public static StoredMap MapAfter(params IEnumerable<LogEntry> entries)
    {
        var map = new ReplicatedMap();
        foreach (var entry in entries)
            map.Apply(entry.Command, entry.Sequence);
        return map.Snapshot();
    }

    /// <summary>Has every kind of content that needs format 6.</summary>
    public static Snapshot TypedSnapshot(int hashFields = 1) =>
        new(
            At(1, 5),
            [new EpochStart(new Epoch(1), 1)],
            MapAfter(
                Executed(
                    At(1, 5),
                    Set("lock", "me", TimeSpan.TicksPerHour),
                    Set("expired", "", deadline: 1),
                    HashEdit(
                        "hash",
                        HashType.Set,
                        [.. Enumerable.Range(0, 2 * hashFields).Select(i => new Bytes($"{i}"))]
                    ),
                    new(EffectKind.AddScript, "digest", Operand: "return 1"),
                    new(EffectKind.WallOffset, Number: 77)
                )
            ),
            [
                new SessionRecord(
                    "client",
                    1,
                    At(1, 5),
                    [new(1, 3, new CommandResult.Reply(":1")), new(2, 4, CommandResult.Deleted.Instance)],
                    At(1, 1)
                ),
            ]
        );

    public static ImmutableArray<LogEntry> Entries(long epoch, int first, int last, int valueLength = 8) =>
        [.. Enumerable.Range(first, last - first + 1).Select(s => Entry(epoch, s, valueLength))];

    /// <summary>Compares the content; an immutable array's own equality compares where it is kept.</summary>
    public static void Same<T>(ImmutableArray<T> expected, ImmutableArray<T> actual) =>
        Assert.Equal(expected.ToArray(), actual.ToArray());

    public static Snapshot SnapshotAt(Position at, int keys = 3) =>
        new(
            at,
            [new EpochStart(at.Epoch, 1)],
            StoredMap.Empty.With(
                Enumerable
                    .Range(0, keys)
                    .Select(i =>
                        KeyValuePair.Create<Bytes, StoredValue>(
                            $"key{i}",
                            new StoredValue($"\"{at}/{i}\"", at.Sequence)
                        )
                    )
            ),
            [
                new SessionRecord(
                    "client",
                    at.Sequence,
                    at,
                    [new(at.Sequence, 3, new CommandResult.Stored(1, true))],
                    At(at.Epoch.Value, 1)
                ),
            ]
        );

    /// <summary>Snapshots have collections inside; what they say is compared as text.</summary>
    public static string Describe(Snapshot snapshot) =>
        string.Join(
            '\n',
            [
                $"at {snapshot.At}, time {snapshot.Entries.Time} + {snapshot.Entries.WallOffset}",
                .. snapshot.Entries.Scripts.Select(s => $"script {s}"),
                .. snapshot.Epochs.Select(e => $"epoch {e}"),
                .. snapshot
                    .Entries.Items.OrderBy(i => i.Key)
                    .Select(i => $"{i.Key} = {i.Value.Type.Tag} {i.ViewAt(0)}"),
                .. snapshot.Sessions.Select(s =>
                    $"{s.Client} {s.CompletedBelow} {s.LastUsed} {s.Floor} {string.Join(',', s.Answers)}"
                ),
            ]
        );
}
