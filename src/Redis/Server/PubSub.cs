namespace Failover.Redis.Server;

/// <summary>The subscriptions at this node, and the messages that are published here or at another one. Thread-safe.</summary>
internal sealed class PubSub
{
    /// <summary>Release 0.4.0 takes this question for one about patterns, and replies without any effect.</summary>
    private const string FlushScripts = "FLUSHSCRIPTS";

    private static readonly Bytes Message = "message";
    private static readonly Bytes PatternMessage = "pmessage";

    private readonly Lock _gate = new();
    private readonly Subscriptions<HashSet<RedisClient>> _subscribers = new();

    public PubSub(TimeProvider? time = null)
    {
        (Peers, KeyspaceEvents) = (new(() => Others(), time ?? TimeProvider.System), new(this));
        // A node replies to a question after the messages before it, and this one asks about no channel.
        Outbox = new(() => Task.WhenAll(Others().Select(ask => ask(["NUMSUB"u8.ToArray()]))));
    }

    /// <summary>Another node has executed <c>SCRIPT FLUSH</c>.</summary>
    public event Action? ScriptsFlushed;

    public MessageOutbox Outbox { get; }

    /// <summary>Redis Cluster clients ask every master about subscriptions and keyspace events, so each reports only its own.</summary>
    public bool IsCluster { get; init; }

    public KeyspaceEvents KeyspaceEvents { get; }

    /// <summary>The other nodes that are reachable. Each replies with its <see cref="Answer"/>.</summary>
    public Func<IEnumerable<AskPeer>> Others { get; set; } = () => [];

    /// <summary>The nodes that are suspected to be down. One that is only frozen reads a question when it resumes.</summary>
    public Func<IEnumerable<AskPeer>> Silent { get; set; } = () => [];

    public PeerSubscriptions Peers { get; }

    /// <returns>Whether all reachable nodes have emptied their script caches.</returns>
    public async Task<bool> FlushScriptsElsewhere()
    {
        byte[][] question = [Encoding.ASCII.GetBytes(FlushScripts), []];
        var replies = Task.WhenAll(Others().Select(ask => ask(question)));
        await Task.WhenAll(Silent().Select(ask => ask(question)));
        return Array.TrueForAll(await replies, reply => reply is not null);
    }

    /// <summary>The subscriptions on all nodes that match a channel.</summary>
    public int Count(Bytes channel)
    {
        lock (_gate)
            return _subscribers.Matching(channel).Sum(match => match.Value.Count) + Peers.Count(channel);
    }

    /// <param name="pairs">Alternating channels and messages.</param>
    public void Publish(ReadOnlySpan<Bytes> pairs)
    {
        for (var i = 0; i < pairs.Length; i += 2)
            Publish(pairs[i], pairs[i + 1]);
    }

    /// <summary>This node's part of a reply to <c>PUBSUB</c>: the channels, their subscribers, or the patterns.</summary>
    public byte[][] Answer(byte[][] question)
    {
        var (name, args) = (ArgumentParser.ToWord(question[0]), ArgumentParser.Wrap(question[1..]));
        if (name == PeerSubscriptions.Update)
            return Peers.Receive(question);
        if (name == FlushScripts)
        {
            ScriptsFlushed?.Invoke();
            return [];
        }

        lock (_gate)
        {
            var topics = _subscribers.Of(isPattern: name is not ("CHANNELS" or "NUMSUB"));
            var wanted = args is [var pattern] ? new Glob(pattern) : Glob.Any;
            return name == "NUMSUB"
                ? [.. args.Select(channel => ArgumentParser.FromNumber(topics.GetValueOrDefault(channel)?.Count ?? 0))]
                : [.. topics.Keys.Where(topic => wanted.Matches(topic.Span)).Select(topic => topic.Span.ToArray())];
        }
    }

    public int Publish(Bytes channel, Bytes message)
    {
        var count = Deliver(channel, message) + Peers.Count(channel);
        Outbox.Add(channel, message);
        return count;
    }

    /// <summary>To the subscribers on this node.</summary>
    /// <returns>Their number.</returns>
    public int Deliver(Bytes channel, Bytes message)
    {
        var count = 0;
        lock (_gate)
        {
            foreach (var (topic, clients) in _subscribers.Matching(channel))
            {
                var push = topic.IsPattern
                    ? Reply.PushOf(PatternMessage, topic.Name, channel, message)
                    : Reply.PushOf(Message, channel, message);
                foreach (var client in clients)
                    client.Tell(push);
                count += clients.Count;
            }
        }

        return count;
    }

    public void Leave(RedisClient client)
    {
        if (!client.IsSubscribed)
            return;
        foreach (var topic in client.Topics)
            Change(client, topic, isSubscribed: false);
        Peers.Share();
    }

    /// <summary>Programs on several servers count each other by this, so it is about the clients of all nodes.</summary>
    public async Task<Reply> Describe(byte[][] question)
    {
        if (question is not ([_] or [_, _]) && ArgumentParser.ToWord(question[0]) == "CHANNELS")
            return Reply.Error(
                $"ERR unknown subcommand or wrong number of arguments for '{Encoding.UTF8.GetString(question[0])}'. Try PUBSUB HELP."
            );
        var replies = IsCluster ? [] : await Task.WhenAll(Others().Select(ask => ask(question)));
        byte[][][] answers = [Answer(question), .. replies.OfType<byte[][]>()];
        var names = answers.SelectMany(ArgumentParser.Wrap).Distinct();
        return ArgumentParser.ToWord(question[0]) switch
        {
            "CHANNELS" => Reply.Array([.. names.Select(Reply.Bulk)]),
            "NUMPAT" => Reply.Integer(names.Count()),
            _ => Reply.Array([
                .. question[1..]
                    .SelectMany(
                        (channel, i) =>
                            new[]
                            {
                                Reply.Bulk(channel),
                                Reply.Integer(answers.Sum(counts => ArgumentParser.ToNumber(counts[i]))),
                            }
                    ),
            ]),
        };
    }

    /// <summary>Executes consecutive <c>SUBSCRIBE</c> requests and their relatives.</summary>
    /// <param name="maxBytes">For all of the client's subscriptions. A request that would exceed it is refused as a whole.</param>
    /// <param name="isInTransaction">The replies become elements of <c>EXEC</c>'s, so they must not include messages.</param>
    /// <returns>Their replies, once a <c>PUBLISH</c> on any node counts the result.</returns>
    public async Task<Reply> Subscribe(
        IEnumerable<byte[][]> requests,
        RedisClient client,
        long maxBytes,
        bool isInTransaction = false
    )
    {
        var replies = new List<Reply>();
        foreach (var request in requests)
        {
            var name = ArgumentParser.ToWord(request[0]);
            var (isPattern, subscribes) = (name[0] == 'P', !name.Contains("UN", StringComparison.Ordinal));
            Topic[] topics =
                request.Length > 1
                    ? [.. ArgumentParser.Wrap(request[1..]).Select(channel => new Topic(channel, isPattern))]
                    : [.. client.Topics.Where(topic => topic.IsPattern == isPattern)];
            if (subscribes && RequestWidth.Refuse(client, topics, maxBytes) is { } refusal)
            {
                replies.Add(refusal);
                continue;
            }

            foreach (var topic in topics)
            {
                Change(client, topic, subscribes);
                var reply = Confirm(name, topic.Name, client);
                replies.Add(subscribes || isInTransaction ? reply : client.AfterMessages(reply, client.UsesResp3));
            }

            if (topics is [])
                replies.Add(Confirm(name, null, client));
        }

        await Peers.Share();
        return Reply.Several(replies);
    }

    private void Change(RedisClient client, Topic topic, bool isSubscribed)
    {
        lock (_gate)
        {
            var topics = _subscribers.Of(topic.IsPattern);
            var clients = topics.GetValueOrDefault(topic.Name) ?? [];
            if (!(isSubscribed ? clients.Add(client) : clients.Remove(client)))
                return;
            if (clients.Count > 0)
                topics[topic.Name] = clients;
            else
                topics.Remove(topic.Name);
            client.Topics = isSubscribed ? client.Topics.Add(topic) : client.Topics.Remove(topic);
            client.SubscriptionBytes += (isSubscribed ? 1 : -1) * (topic.Name.Length + RequestWidth.BytesPerName);
            client.Patterns +=
                !topic.IsPattern ? 0
                : isSubscribed ? 1
                : -1;
            Peers.Set(topic, clients.Count);
        }
    }

    private static Reply Confirm(string command, Bytes? channel, RedisClient client) =>
        Reply.Push(
            Reply.Bulk(command.ToLowerInvariant()),
            Reply.BulkOrNull(channel),
            Reply.Integer(client.Topics.Count)
        );
}
