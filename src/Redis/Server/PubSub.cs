using System.Collections.Concurrent;

namespace Failover.Redis.Server;

/// <summary>The subscriptions at this node, and the messages that are published here or at another one. Any thread may publish.</summary>
internal sealed class PubSub
{
    private readonly ConcurrentDictionary<long, RedisClient> _subscribers = new();

    /// <summary>Forwards a message to the other nodes. It may be lost with their connection, as in Redis Cluster.</summary>
    public Action<byte[], byte[]>? TellOthers { get; set; }

    /// <summary>Collects the <see cref="Answer"/> of each other node that replies.</summary>
    public Func<byte[][], Task<byte[][][]>>? AskOthers { get; set; }

    /// <summary>The subscriptions on this node that match a channel.</summary>
    public int Count(Bytes channel)
    {
        var name = Encoding.Latin1.GetString(channel.Span);
        return _subscribers.Sum(s =>
            (s.Value.Channels.Contains(name) ? 1 : 0) + s.Value.Patterns.Values.Count(p => p.Matches(channel.Span))
        );
    }

    /// <param name="pairs">Alternating channels and messages.</param>
    public void Publish(ReadOnlySpan<Bytes> pairs)
    {
        for (var i = 0; i < pairs.Length; i += 2)
            Publish(pairs[i].Span.ToArray(), pairs[i + 1].Span.ToArray());
    }

    /// <summary>This node's part of an answer to <c>PUBSUB</c>: the channels, how many listen to each that is named, or the patterns.</summary>
    public byte[][] Answer(byte[][] question)
    {
        var subscribers = _subscribers.Values;
        switch (Words.ToWord(question[0]), question)
        {
            case ("CHANNELS", _):
                var pattern = question is [_, var wanted] ? Glob.Parse(wanted) : Glob.Any;
                return
                [
                    .. subscribers
                        .SelectMany(l => l.Channels)
                        .Distinct()
                        .Select(Encoding.Latin1.GetBytes)
                        .Where(channel => pattern.Matches(channel)),
                ];
            case ("NUMSUB", [_, .. var channels]):
                return
                [
                    .. channels
                        .Select(Encoding.Latin1.GetString)
                        .Select(channel => Words.FromNumber(subscribers.Count(l => l.Channels.Contains(channel)))),
                ];
            default:
                return [.. subscribers.SelectMany(l => l.Patterns.Keys).Distinct().Select(Encoding.Latin1.GetBytes)];
        }
    }

    /// <returns>Null if it is no such command.</returns>
    public Reply? Run(string name, byte[][] args, RedisClient client) =>
        (name, args) switch
        {
            ("PUBLISH", [var channel, var message]) => Reply.Integer(Publish(channel, message)),
            ("SUBSCRIBE" or "PSUBSCRIBE", [_, ..]) => Subscribe(name, args, client),
            ("UNSUBSCRIBE" or "PUNSUBSCRIBE", _) => Unsubscribe(name, args, client),
            _ => null,
        };

    private int Publish(byte[] channel, byte[] message)
    {
        var count = Count(new Bytes(channel));
        Deliver(channel, message);
        TellOthers?.Invoke(channel, message);
        return count;
    }

    /// <summary>To the subscribers on this node.</summary>
    public void Deliver(byte[] channel, byte[] message)
    {
        var text = Encoding.Latin1.GetString(channel);
        var (name, body, size) = (Reply.Bulk(channel), Reply.Bulk(message), channel.Length + message.Length + 100);
        foreach (var client in _subscribers.Values)
        {
            if (client.Channels.Contains(text))
                client.Tell(Reply.Push(Reply.Bulk("message"), name, body), size);
            foreach (var (pattern, _) in client.Patterns.Where(p => p.Value.Matches(channel)))
                client.Tell(Reply.Push(Reply.Bulk("pmessage"), ToReply(pattern), name, body), size);
        }
    }

    public void Leave(RedisClient client)
    {
        client.Channels = client.Channels.Clear();
        client.Patterns = client.Patterns.Clear();
        client.SubscriptionBytes = 0;
        _subscribers.TryRemove(client.Id, out _);
    }

    /// <summary>Programs on several servers count each other by this, so it is about the clients of all nodes.</summary>
    public async Task<Reply> Describe(byte[][] question)
    {
        if (question is not ([_] or [_, _]) && Words.ToWord(question[0]) == "CHANNELS")
            return Reply.Error(
                $"ERR unknown subcommand or wrong number of arguments for '{Encoding.UTF8.GetString(question[0])}'. Try PUBSUB HELP."
            );
        byte[][][] answers = [Answer(question), .. AskOthers is null ? [] : await AskOthers(question)];
        var names = answers.SelectMany(names => names).Select(Encoding.Latin1.GetString).Distinct();
        return Words.ToWord(question[0]) switch
        {
            "CHANNELS" => Reply.Array([.. names.Select(ToReply)]),
            "NUMPAT" => Reply.Integer(names.Count()),
            _ => Reply.Array([
                .. question[1..]
                    .SelectMany(
                        (channel, i) =>
                            new[]
                            {
                                Reply.Bulk(channel),
                                Reply.Integer(answers.Sum(counts => Words.ToNumber(counts[i]))),
                            }
                    ),
            ]),
        };
    }

    private Reply Subscribe(string name, byte[][] args, RedisClient client)
    {
        _subscribers[client.Id] = client;
        return Reply.Several([
            .. args.Select(channel =>
            {
                var text = Encoding.Latin1.GetString(channel);
                return name == "SUBSCRIBE"
                    ? Change(name, text, client, client.Channels.Add(text), client.Patterns)
                    : Change(name, text, client, client.Channels, client.Patterns.SetItem(text, Glob.Parse(channel)));
            }),
        ]);
    }

    private Reply Unsubscribe(string name, byte[][] args, RedisClient client)
    {
        var isPattern = name == "PUNSUBSCRIBE";
        string[] channels =
            args.Length > 0 ? [.. args.Select(Encoding.Latin1.GetString)]
            : isPattern ? [.. client.Patterns.Keys]
            : [.. client.Channels];
        Reply[] replies =
        [
            .. channels.Select(channel =>
                isPattern
                    ? Change(name, channel, client, client.Channels, client.Patterns.Remove(channel))
                    : Change(name, channel, client, client.Channels.Remove(channel), client.Patterns)
            ),
        ];
        if (!client.IsSubscribed)
            _subscribers.TryRemove(client.Id, out _);
        return replies is [] ? Confirm(name, null, client) : Reply.Several(replies);
    }

    private static Reply Change(
        string command,
        string name,
        RedisClient client,
        ImmutableHashSet<string> channels,
        ImmutableDictionary<string, Glob> patterns
    )
    {
        var added = channels.Count + patterns.Count - client.Channels.Count - client.Patterns.Count;
        client.SubscriptionBytes += added * ((2L * name.Length) + 100);
        (client.Channels, client.Patterns) = (channels, patterns);
        return Confirm(command, name, client);
    }

    private static Reply Confirm(string command, string? channel, RedisClient client) =>
        Reply.Push(
            Reply.Bulk(command.ToLowerInvariant()),
            channel is null ? Reply.Null : ToReply(channel),
            Reply.Integer(client.Channels.Count + client.Patterns.Count)
        );

    private static Reply ToReply(string channel) => Reply.Bulk(Encoding.Latin1.GetBytes(channel));
}
