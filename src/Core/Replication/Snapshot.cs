using Failover.Core.Store;

namespace Failover.Core.Replication;

/// <summary>The state after applying the log up to <paramref name="At"/>. It replaces those entries.</summary>
/// <param name="At">The last entry that it covers.</param>
/// <param name="Epochs">The epochs of the replaced entries, needed to find where two logs diverge.</param>
/// <param name="Entries">The map.</param>
/// <param name="Sessions">The results kept for client retries.</param>
internal sealed record Snapshot(
    Position At,
    ImmutableArray<EpochStart> Epochs,
    StoredMap Entries,
    ImmutableArray<SessionRecord> Sessions
)
{
    public static Snapshot Empty { get; } = new(Position.Zero, [], StoredMap.Empty, []);
}

/// <summary>One client's session in a snapshot.</summary>
/// <param name="Client">The client's ID.</param>
/// <param name="CompletedBelow">The results of lower requests are discarded, and their retries are refused.</param>
/// <param name="LastUsed">The client's newest entry: the least recently used session is dropped first.</param>
/// <param name="Answers">The results, in ascending request order.</param>
/// <param name="Floor">Before this position, the client may have had a session that was evicted; zero if none ever was.</param>
internal sealed record SessionRecord(
    Bytes Client,
    long CompletedBelow,
    Position LastUsed,
    ImmutableArray<SessionAnswer> Answers,
    Position Floor
);

/// <summary>The result of one request.</summary>
/// <param name="Fingerprint">The fingerprint of the request's command.</param>
internal readonly record struct SessionAnswer(long Request, uint Fingerprint, CommandResult Result);
