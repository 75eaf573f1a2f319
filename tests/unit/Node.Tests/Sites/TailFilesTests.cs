using Failover.Core.Replication;
using Failover.Core.Store;
using Failover.Core.Store.Hashes;
using Failover.Node.Replication;
using static Failover.Fixtures.StorageSamples;

namespace Failover.Node.Tests.Sites;

public sealed class TailFilesTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void A_tail_can_be_read_by_a_person_and_a_second_one_does_not_replace_it()
    {
        var files = new TailFiles(Path.Combine(_directory.Path, "tails"));
        var tail = new DivergedTail(
            new PartitionId(0),
            3,
            [new("a", new StoredValue("1", 4))],
            [
                Entry(5, new Command.Put("b", "\"x\"")),
                Entry(6, new Command.Delete("a")),
                Entry(7, new Command.Transaction([], [new("a", "2"), new("b", null)])),
                Entry(8, new Command.Add("a", -1)),
            ]
        );

        files.Keep(tail);
        files.Keep(tail);

        Assert.Equal(2, files.Kept.Count);
        Assert.Equal(
            [
                """{"key":"a","value":1,"version":4,"partedAt":3}""",
                """{"key":"b","value":"x","version":5,"partedAt":3}""",
                """{"key":"a","deleted":true,"version":6,"partedAt":3}""",
                """{"key":"a","value":2,"version":7,"partedAt":3}""",
                """{"key":"b","deleted":true,"version":7,"partedAt":3}""",
                """{"key":"a","added":-1,"version":8,"partedAt":3}""",
            ],
            File.ReadLines(files.Kept[0])
        );
    }

    [Fact]
    public void Edits_appear_as_the_final_value_of_their_key()
    {
        LogEntry[] log =
        [
            Executed(At(1, 1), HashEdit("h", HashType.Set, "old", "1"), HashEdit("gone", HashType.Set, "f", "1")),
            Executed(At(1, 2), HashEdit("h", HashType.Set, "a", "2"), Set("s", "x")),
            Executed(At(1, 3), HashEdit("h", HashType.Set, "b", "3"), HashEdit("gone", HashType.Remove, "f")),
            Executed(At(1, 4), new Effect(EffectKind.Deadline, "s", TimeSpan.TicksPerMinute)),
        ];
        var files = new TailFiles(_directory.Path);

        files.Keep(new DivergedTail(new PartitionId(0), 1, [], [.. log[1..]]) { Final = MapAfter(log) });

        Assert.Equal(
            [
                """{"key":"s","value":"x","version":2,"type":"string","partedAt":1}""",
                """{"key":"h","value":{"old":"1","a":"2","b":"3"},"version":3,"type":"hash","partedAt":1}""",
                """{"key":"gone","deleted":true,"version":3,"partedAt":1}""",
                """{"key":"s","value":"x","version":4,"type":"string","ttl":56,"partedAt":1}""",
            ],
            File.ReadLines(files.Kept[0]).Select(line => string.Concat(line.Split()))
        );
    }

    [Fact]
    public void Entries_that_only_advance_the_clock_leave_no_file()
    {
        var files = new TailFiles(_directory.Path);

        files.Keep(new DivergedTail(new PartitionId(0), 1, [], [Executed(At(1, 2))]) { Final = StoredMap.Empty });

        Assert.Empty(files.Kept);
    }

    private static LogEntry Entry(long sequence, Command command) =>
        new(new Position(new Epoch(1_000_001), sequence), command);
}
