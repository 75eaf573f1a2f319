using System.Globalization;

namespace Failover.Core.Replication;

/// <summary>Records in a snapshot that a <see cref="SessionTable"/> has evicted sessions before it reached its capacity.</summary>
/// <remarks>
/// In format 6, only a full table implies evictions. A snapshot file therefore pads the table with empty sessions last used at the
/// eviction. A reader that is unaware of the padding refuses exactly the same retries.
/// </remarks>
internal static class EvictedSessions
{
    /// <summary>A control character that no client name starts with.</summary>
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
