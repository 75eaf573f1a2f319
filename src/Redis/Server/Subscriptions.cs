namespace Failover.Redis.Server;

/// <summary>A channel, or a pattern of channels.</summary>
internal readonly record struct Topic(Bytes Name, bool IsPattern);

/// <summary>A value for each topic that has subscribers. Not thread-safe.</summary>
internal sealed class Subscriptions<T>
{
    private readonly Dictionary<Bytes, T> _channels = [];
    private readonly Dictionary<Bytes, T> _patterns = [];

    public Dictionary<Bytes, T> Of(bool isPattern) => isPattern ? _patterns : _channels;

    /// <summary>The channel itself, and the patterns that match it.</summary>
    public IEnumerable<(Topic Topic, T Value)> Matching(Bytes channel)
    {
        if (_channels.TryGetValue(channel, out var exact))
            yield return (new(channel, false), exact);
        foreach (var (pattern, value) in _patterns)
        {
            if (new Glob(pattern).Matches(channel.Span))
                yield return (new(pattern, true), value);
        }
    }
}
