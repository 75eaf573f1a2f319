using Failover.Core.Store;

namespace Failover.Core.Tests.Replication;

public sealed class ReplayTests : ReplicaStories
{
    private readonly Replay _replay = new(Snapshot.Empty, sessionCapacity: 10);

    [Fact]
    public void Committed_entries_are_in_the_snapshot_and_the_rest_may_still_be_taken_back()
    {
        Read(new Command.Put("a", "1"), new Command.Add("n", 2), new Command.Put("a", "2"));

        _replay.CommitThrough(2);

        Assert.Equal(Pos(1, 2), _replay.Committed.At);
        Assert.Equal(new StoredValue("1", 1), _replay.Committed.Entries["a"]);
        Assert.Equal(new StoredValue("2", 2), _replay.Committed.Entries["n"]);
        Assert.False(_replay.TruncateAfter(1));
        Assert.True(_replay.TruncateAfter(2));
        Assert.Equal(Pos(1, 2), _replay.Last);
    }

    [Fact]
    public void Commands_in_a_log_of_format_3_are_executed()
    {
        _replay.Append(new LogEntry(Pos(1, 1), new Command.Put("n", "1")));
        _replay.Append(new LogEntry(Pos(1, 2), new Command.Add("n", 2)));

        _replay.CommitThrough(2);

        Assert.Equal(new StoredValue("3", 2), _replay.Committed.Entries["n"]);
    }

    [Fact]
    public void A_replica_starts_with_what_is_committed_and_still_has_the_newest_entries()
    {
        Read(new Command.Put("a", "1"), new Command.Put("b", "1"), new Command.Put("a", "2"));
        _replay.CommitThrough(2);

        var replica = new Replica(Options, _replay.Committed, _replay.Entries);

        Assert.Equal((2, Pos(1, 3)), (replica.Commit, replica.Last));
        Assert.Equal([1, 2, 3], _replay.Entries.Select(e => e.Sequence));
        Assert.Equal(new StoredValue("1", 1), replica.Find("a"));
        Assert.Equal(Pos(1, 2), replica.TakeSnapshot().At);
    }

    [Fact]
    public void Of_a_long_log_only_the_newest_entries_are_held()
    {
        for (var sequence = 1; sequence <= 300_000; sequence++)
        {
            _replay.Append(Put(1, sequence, $"k{sequence % 10}"));
            if (sequence % 100 == 0)
                _replay.CommitThrough(sequence - 50);
        }

        Assert.InRange(_replay.Entries.Length, 50_000, 150_000);
        Assert.Equal(10, _replay.Committed.Entries.Count);
        var replica = new Replica(Options, _replay.Committed, _replay.Entries);
        Assert.Equal((299_950, Pos(1, 300_000)), (replica.Commit, replica.Last));
    }

    private void Read(params Command[] commands)
    {
        foreach (var command in commands)
            _replay.Append(Executed(Pos(1, _replay.Last.Sequence + 1), command));
    }
}
