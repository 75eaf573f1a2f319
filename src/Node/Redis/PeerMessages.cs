using System.Buffers;
using Akka.Actor;
using Failover.Core.Membership;
using Failover.Node.Routing;
using Failover.Redis.Protocol;
using Failover.Redis.Server;

namespace Failover.Node.Redis;

/// <summary>Receives pub/sub messages published on other nodes, and replies to their queries about local subscribers.</summary>
/// <remarks>
/// Messages and queries are both byte arrays. A query is a RESP request: read as a message, its first bytes would give a channel length
/// larger than any message. A batch of messages begins with a negative one.
/// </remarks>
internal sealed class PeerMessages : ReceiveActor, IWithTimers
{
    public const string Name = "redis-news";

    private const int MaxBatchBytes = 64 << 10;

    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(500);

    private sealed record Refresh;

    public PeerMessages(PubSub pubSub)
    {
        Receive<Refresh>(_ => pubSub.Peers.Refresh());
        Receive<byte[]>(message => Deliver(message), message => MessageOutbox.Unpack(message) is not null);
        Receive<byte[]>(
            batch =>
            {
                for (var reader = new PackedReader(batch.AsMemory(BatchMark.Length)); !reader.IsAtEnd; )
                    Deliver(reader.ReadText().Memory);
            },
            message => message.StartsWith(BatchMark)
        );
        Receive<byte[]>(
            question =>
            {
                var words = Unpack(question);
                if (ArgumentParser.ToWord(words[0]) == KeyspaceEvents.Forwarded)
                    pubSub.KeyspaceEvents.Receive(words);
                else
                    Sender.Tell(Pack(pubSub.Answer(words)));
            },
            message => message is [(byte)'*', ..]
        );

        void Deliver(ReadOnlyMemory<byte> message)
        {
            if (MessageOutbox.Unpack(message) is var (channel, text))
                pubSub.Deliver(channel, text);
        }
    }

    /// <summary>Akka.NET sets it before the actor starts.</summary>
    public ITimerScheduler Timers { get; set; } = null!;

    private static ReadOnlySpan<byte> BatchMark => [0xFF, 0xFF, 0xFF, 0xFF];

    /// <summary>Connects this node's subscriptions to those of the others.</summary>
    public static Props Connect(NodeContext context, PubSub pubSub)
    {
        pubSub.Outbox.Send = messages =>
        {
            var nodes = Others().ToArray();
            // Release 0.4.0 does not know batches.
            foreach (
                var message in context.StateCache.State?.Level >= ProtocolLevel.SafeDefaults
                    ? InBatches(messages)
                    : messages
            )
                Tell(nodes, message);
        };
        pubSub.KeyspaceEvents.Forward = (partition, words) =>
        {
            var view = context.StateCache.State?.ViewOf(new PartitionId(partition));
            Tell(Others().Where(node => view?.On(node) is null), Pack(words));
        };
        pubSub.Others = () => Others().Where(IsAlive).Select(Asking);
        pubSub.Silent = () => Others().Where(node => !IsAlive(node)).Select(Asking);
        return Props.Create(() => new PeerMessages(pubSub));

        IEnumerable<NodeId> Others() =>
            from other in context.Directory.Nodes.Values
            where other.Node != context.Self && other.Redis.Length > 0
            select other.Node;

        bool IsAlive(NodeId node) =>
            context.PeerStatuses.Peers.GetValueOrDefault(node) is null or { Verdict: Core.Detection.Verdict.Alive };

        AskPeer Asking(NodeId node) => question => Ask(ActorOf(node), Pack(question));

        IActorRef ActorOf(NodeId node) => context.Directory.Actor(node, Name) ?? ActorRefs.Nobody;

        void Tell(IEnumerable<NodeId> nodes, byte[] message)
        {
            foreach (var node in nodes)
                ActorOf(node).Tell(message, ActorRefs.NoSender);
        }
    }

    protected override void PreStart() =>
        Timers.StartPeriodicTimer(nameof(Refresh), new Refresh(), PeerSubscriptions.RefreshEvery);

    /// <summary>A large message travels alone.</summary>
    private static IEnumerable<byte[]> InBatches(List<byte[]> messages)
    {
        var batch = new PackedBuffer();
        foreach (var message in messages)
        {
            if (batch.Length > 0 && batch.Length + message.Length > MaxBatchBytes)
            {
                yield return [.. BatchMark, .. batch.Written.Span];
                batch.Length = 0;
            }

            if (message.Length > MaxBatchBytes)
                yield return message;
            else
                batch.Write(new Bytes(message));
        }

        if (batch.Length > 0)
            yield return [.. BatchMark, .. batch.Written.Span];
    }

    private static async Task<byte[][]?> Ask(IActorRef node, byte[] question)
    {
        try
        {
            return Unpack(await node.Ask<byte[]>(question, Timeout));
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }

    private static byte[] Pack(byte[][] words)
    {
        var message = new ArrayBufferWriter<byte>();
        Reply.Array([.. words.Select(Reply.Bulk)]).WriteTo(message, isResp3: false);
        return message.WrittenSpan.ToArray();
    }

    private static byte[][] Unpack(byte[] message)
    {
        var parser = new RequestParser(long.MaxValue);
        parser.Append(message);
        return parser.TryTake(isAuthenticated: true, out var words) ? Failover.Redis.Server.Dispatcher.Copy(words) : [];
    }
}
