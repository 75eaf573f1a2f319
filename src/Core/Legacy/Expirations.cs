using Failover.Core.Store;

namespace Failover.Core.Legacy;

/// <summary>Local deadlines of relative TTLs, until the replicated clock starts.</summary>
internal sealed class Expirations
{
    private static readonly Comparer<(Instant At, Bytes Key)> First = Comparer<(Instant At, Bytes Key)>.Create(
        (a, b) => a.At == b.At ? a.Key.CompareTo(b.Key) : a.At.CompareTo(b.At)
    );

    private readonly Dictionary<Bytes, Instant> _due;
    private readonly SortedSet<(Instant At, Bytes Key)> _order;

    /// <summary>The time of all of them begins now. With many keys that is several times faster than one after the other.</summary>
    public Expirations(StoredMap entries, Instant now)
    {
        _due = new Dictionary<Bytes, Instant>(entries.Mortals);
        foreach (var (key, value) in entries.Mortals > 0 ? entries : StoredMap.Empty)
        {
            if (IsDue(value.Ttl, now))
                _due.Add(Own(key), now + value.Ttl);
        }

        _order = new(_due.Select(due => (due.Value, due.Key)), First);
    }

    public Instant? Next => _order.Count == 0 ? null : _order.Min.At;

    /// <summary>The first keys to be deleted, in order.</summary>
    public IEnumerable<(Instant At, Bytes Key)> Order => _order;

    /// <returns>Null: it stays until it is deleted.</returns>
    public Instant? Of(Bytes key) => _due.TryGetValue(key, out var due) ? due : null;

    /// <param name="ttl">See <see cref="StoredValue.Ttl"/>.</param>
    public void Set(Bytes key, TimeSpan ttl, Instant now)
    {
        if (_due.Count > 0 && _due.Remove(key, out var former))
            _order.Remove((former, key));
        if (!IsDue(ttl, now))
            return;
        var due = now + ttl;
        key = Own(key);
        _due.Add(key, due);
        _order.Add((due, key));
    }

    private static bool IsDue(TimeSpan ttl, Instant now) => ttl > TimeSpan.Zero && ttl < Instant.Never - now;

    /// <summary>A key is a part of something larger, which need not stay.</summary>
    private static Bytes Own(Bytes key) => new(key.Span.ToArray());
}
