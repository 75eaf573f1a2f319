using static Failover.Fixtures.StorageSamples;

namespace Failover.Storage.Tests;

/// <summary>A replica's expected content: the position of an installed snapshot, and the entries since.</summary>
/// <param name="Id">Null after a deletion, until the next replica is opened.</param>
internal sealed record ReplicaModel(DataId? Id, Position Base, ImmutableList<LogEntry> Entries)
{
    public static ReplicaModel None { get; } = new(null, Position.Zero, []);

    public Position Tail => Entries is [.., var last] ? last.Position : Base;

    public Position At(long sequence) =>
        sequence == Base.Sequence ? Base : Entries[(int)(sequence - Base.Sequence - 1)].Position;

    public LogEntry[] After(long sequence) => [.. Entries.Skip((int)(sequence - Base.Sequence))];

    public ReplicaModel Truncated(long sequence) =>
        this with
        {
            Entries = Entries.GetRange(0, (int)(sequence - Base.Sequence)),
        };

    public bool Matches(RecoveredReplica recovered)
    {
        var at = recovered.Snapshot.At;
        return (Id ?? recovered.Data) == recovered.Data
            && at.Sequence >= Base.Sequence
            && at.Sequence <= Tail.Sequence
            && At(at.Sequence) == at
            && recovered.Entries.SequenceEqual(After(at.Sequence))
            && Describe(recovered.Snapshot) == Describe(at == Position.Zero ? Snapshot.Empty : SnapshotAt(at));
    }
}
