using System.Globalization;

namespace Failover.Core.Replication;

/// <summary>Records in a snapshot that a <see cref="SessionTable"/> has evicted sessions before it reached its capacity.</summary>
/// <remarks>
/// Format 6 implies evictions only by a full table. So a file fills the table up with empty
/// sessions that were last used at the eviction. A reader that knows nothing of this refuses exactly the same retries.
/// </remarks>
internal static class EvictedSessions
{
    /// <summary>A control character, which a client's name does not start with.</summary>
    private const char Prefix = '\u001f';

    public static SessionRecord Marker(Position lastUsed) => Marker(lastUsed, 0);

    public static bool IsMarker(SessionRecord record) =>
        record is { Answers.IsEmpty: true, Client.Span: [(byte)Prefix, ..] };

    public static ImmutableArray<SessionRecord> Expand(ImmutableArray<SessionRecord> sessions, int capacity) =>
        sessions is [var marker, ..] && IsMarker(marker)
            ?
            [
                .. Enumerable.Range(1, Math.Max(0, capacity - sessions.Length)).Select(n => Marker(marker.LastUsed, n)),
                .. sessions,
            ]
            : sessions;

    /// <summary>Reverses <see cref="Expand"/>.</summary>
    public static IEnumerable<SessionRecord> Collapse(IEnumerable<SessionRecord> sessions) =>
        sessions.Where((record, index) => index == 0 || !IsMarker(record));

    private static SessionRecord Marker(Position lastUsed, int number) =>
        new(string.Create(CultureInfo.InvariantCulture, $"{Prefix}{number}"), 0, lastUsed, [], Position.Zero);
}
