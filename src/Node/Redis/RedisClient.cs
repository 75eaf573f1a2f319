using System.Collections.Concurrent;

namespace Failover.Node.Redis;

/// <summary>The client of one connection, by its own words. Its connection alone uses this, unless something else is said.</summary>
internal sealed class RedisClient
{
    /// <summary>A client that does not read what it listens to has to leave. Otherwise it would fill the node's memory.</summary>
    private const int MostNews = 32 * 1024 * 1024;

    private static long _last;

    private readonly ConcurrentQueue<Reply> _news = new();
    private long _newsBytes;

    public long Id { get; init; } = Interlocked.Increment(ref _last);
    public string Name { get; set; } = "";
    public RequestParser Parser { get; init; } = new(long.MaxValue);

    /// <summary>How many it has sent. Any thread may read.</summary>
    public long Requests { get; set; }

    /// <summary>Whether it has told the password, if there is one.</summary>
    public bool IsKnown { get; set; }
    public bool IsLeaving { get; set; }
    public bool SpeaksResp3 { get; set; }

    /// <summary>Which of Redis' databases its keys are in.</summary>
    public int Database { get; set; }

    /// <summary>Whether it takes this node for a Sentinel; null until it has asked for something that tells.</summary>
    public bool? SeesSentinel { get; set; }

    /// <summary>Cancelled when it is gone.</summary>
    public CancellationToken Left { get; init; }

    /// <summary>Lets its connection look for news. Any thread may call it.</summary>
    public Action Wake { get; init; } = () => { };

    /// <summary>What waits for <c>EXEC</c>; null outside of <c>MULTI</c>.</summary>
    public List<Func<Draft, Reply>>? Queue { get; set; }
    public long QueuedBytes { get; set; }

    /// <summary>Whether a command was refused that should have been in the queue.</summary>
    public bool HasBrokenQueue { get; set; }

    /// <summary>The versions that keys had when it began to watch them; 0: absent.</summary>
    public Dictionary<string, long> Watched { get; } = [];

    /// <summary>The channels that it listens to, each byte a character. Any thread may read.</summary>
    public ImmutableHashSet<string> Channels { get; set; } = [];

    /// <summary>The patterns that it listens to. Any thread may read.</summary>
    public ImmutableDictionary<string, Glob> Patterns { get; set; } = ImmutableDictionary<string, Glob>.Empty;

    public bool Listens => Channels.Count + Patterns.Count > 0;

    public void EndTransaction()
    {
        (Queue, QueuedBytes, HasBrokenQueue) = (null, 0, false);
        Watched.Clear();
    }

    /// <summary>Any thread may call it.</summary>
    public void Tell(Reply news, int size)
    {
        if (Interlocked.Add(ref _newsBytes, size) <= MostNews)
            _news.Enqueue(news);
        Wake();
    }

    /// <summary>The news that it has not been told yet.</summary>
    public IEnumerable<Reply> TakeNews()
    {
        IsLeaving |= Interlocked.Exchange(ref _newsBytes, 0) > MostNews;
        while (_news.TryDequeue(out var news))
            yield return news;
    }
}
