using Failover.Core.Replication;
using Failover.Core.Store;
using static Failover.Core.Tests.Cast;

namespace Failover.Core.Tests.Replication;

public sealed class SnapshotSessionTests
{
    private const int PartBytes = 4_096;

    private static readonly ReplicaOptions Options = new()
    {
        Self = ReplicaA,
        Partition = P0,
        BatchBytes = PartBytes,
    };

    /// <summary>One of the sessions alone is larger than a part.</summary>
    private static readonly Snapshot Crowded = Snapshot.Empty with
    {
        At = Pos(1, 500),
        Sessions =
        [
            .. Enumerable
                .Range(0, 200)
                .Select(n => new SessionRecord(
                    $"{n}",
                    0,
                    Pos(1, n),
                    [.. Answers(n == 7 ? 1_000 : n % 10)],
                    Position.Zero
                )),
        ],
    };

    [Fact]
    public void Sessions_travel_in_parts_of_bounded_size()
    {
        var (outgoing, incoming) = (
            new OutgoingSnapshot(new(1), Crowded, Options),
            new IncomingSnapshot(Crowded.At, new CheckedPool())
        );

        // The first part holds the map.
        incoming.Add(outgoing.Current);
        Assert.True(outgoing.TryAdvance());
        for (incoming.Add(outgoing.Current); !outgoing.Current.Final; incoming.Add(outgoing.Current))
        {
            Assert.InRange(outgoing.Current.Sessions.Sum(session => session.Answers.Length), 1, PartBytes / 32);
            Assert.True(outgoing.TryAdvance());
        }

        Spelled.Equal(Crowded.Sessions, incoming.Complete([]).Sessions);
    }

    private static IEnumerable<SessionAnswer> Answers(int count) =>
        Enumerable.Range(1, count).Select(n => new SessionAnswer(n, 7, new CommandResult.Stored(n, true)));
}
