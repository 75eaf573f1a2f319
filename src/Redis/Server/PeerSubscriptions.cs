namespace Failover.Redis.Server;

/// <summary>Sends a question to another node.</summary>
/// <returns>Null if it does not reply in time.</returns>
internal delegate Task<byte[][]?> AskPeer(byte[][] question);

/// <summary>
/// The number of subscribers of each topic on the other nodes, so that <c>PUBLISH</c> counts them without asking. Each node sends
/// its changes, and its whole table to a node that has missed some. Thread-safe.
/// </summary>
/// <param name="others">The nodes that are reachable now.</param>
internal sealed class PeerSubscriptions(Func<IEnumerable<AskPeer>> others, TimeProvider time)
{
    /// <summary>An update is a question: this word, the sender, two versions, and triples of kind, name and count.</summary>
    public const string Update = "SUBSCRIPTIONS";

    public static readonly TimeSpan RefreshEvery = TimeSpan.FromSeconds(1);

    private const int TopicsPerUpdate = 200;
    private static readonly TimeSpan ForgetAfter = 3 * RefreshEvery;
    private static readonly byte[] Missed = "\0missed"u8.ToArray();

    private readonly Lock _gate = new();
    private readonly byte[] _self = Guid.NewGuid().ToByteArray();
    private readonly Dictionary<Topic, int> _own = [];
    private readonly HashSet<Topic> _changed = [];
    private readonly Dictionary<Bytes, Peer> _peers = [];
    private Task _latest = Task.CompletedTask;
    private bool _isQueued;
    private long _version = 1;

    private sealed class Peer
    {
        public Subscriptions<int> Counts { get; } = new();
        public long Version { get; set; }
        public long UpdatedAt { get; set; }
    }

    public int Count(Bytes channel)
    {
        lock (_gate)
            return _peers.Count == 0
                ? 0
                : _peers.Values.Sum(peer => peer.Counts.Matching(channel).Sum(match => match.Value));
    }

    /// <summary>Notes the number of a topic's subscribers on this node, for the next <see cref="Share"/>.</summary>
    public void Set(Topic topic, int count)
    {
        lock (_gate)
        {
            _changed.Add(topic);
            if (count == 0)
                _own.Remove(topic);
            else
                _own[topic] = count;
        }
    }

    /// <returns>Completes when the reachable nodes have all changes so far, or have failed to reply.</returns>
    public Task Share()
    {
        lock (_gate)
        {
            if (!_isQueued)
                (_isQueued, _latest) = (true, SendAfter(_latest));
            return _latest;
        }
    }

    /// <summary>Forgets silent nodes, and lets a restarted one notice that it lacks this node's table.</summary>
    public void Refresh()
    {
        lock (_gate)
        {
            foreach (var (name, _) in _peers.Where(peer => time.GetElapsedTime(peer.Value.UpdatedAt) > ForgetAfter))
                _peers.Remove(name);
            if (_own.Count > 0)
                Share();
        }
    }

    public byte[][] Receive(byte[][] update)
    {
        var (sender, from) = (new Bytes(update[1]), ArgumentParser.ToNumber(update[2]));
        lock (_gate)
        {
            if (from == 0)
                _peers[sender] = new Peer();
            if (_peers.GetValueOrDefault(sender) is not { } peer || peer.Version != from)
                return [Missed];
            (peer.Version, peer.UpdatedAt) = (ArgumentParser.ToNumber(update[3]), time.GetTimestamp());
            foreach (var change in update[4..].Chunk(3))
            {
                var (counts, name) = (peer.Counts.Of(isPattern: change[0] is [1]), new Bytes(change[1]));
                if ((counts[name] = (int)ArgumentParser.ToNumber(change[2])) == 0)
                    counts.Remove(name);
            }

            return [];
        }
    }

    private async Task SendAfter(Task previous)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.SuppressThrowing);
        KeyValuePair<Topic, int>[] changes;
        lock (_gate)
        {
            (_isQueued, changes) = (
                false,
                [.. _changed.Select(t => KeyValuePair.Create(t, _own.GetValueOrDefault(t)))]
            );
            _changed.Clear();
            _changed.TrimExcess();
        }

        var from = _version++;
        await Task.WhenAll(
            others()
                .Select(async peer =>
                {
                    if (await Send(peer, from, changes) is [var reply] && reply.SequenceEqual(Missed))
                        await Send(peer, 0, All());
                })
        );
    }

    private KeyValuePair<Topic, int>[] All()
    {
        lock (_gate)
            return [.. _own];
    }

    /// <summary>Between two parts the receiver has a negative version, so it notices if the rest never arrives.</summary>
    private async Task<byte[][]?> Send(AskPeer peer, long from, KeyValuePair<Topic, int>[] counts)
    {
        for (var start = 0; ; start += TopicsPerUpdate)
        {
            var to = start + TopicsPerUpdate >= counts.Length ? _version : -_version;
            var part = counts
                .Skip(start)
                .Take(TopicsPerUpdate)
                .SelectMany(c =>
                    new[]
                    {
                        [(byte)(c.Key.IsPattern ? 1 : 0)],
                        c.Key.Name.Span.ToArray(),
                        ArgumentParser.FromNumber(c.Value),
                    }
                );
            var reply = await peer([
                Encoding.ASCII.GetBytes(Update),
                _self,
                ArgumentParser.FromNumber(from),
                ArgumentParser.FromNumber(to),
                .. part,
            ]);
            if (reply is not [] || to > 0)
                return reply;
            from = to;
        }
    }
}
