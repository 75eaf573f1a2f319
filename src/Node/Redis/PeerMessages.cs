using System.Buffers;
using System.Buffers.Binary;
using Akka.Actor;
using Failover.Node.Routing;
using Failover.Redis.Protocol;
using Failover.Redis.Server;

namespace Failover.Node.Redis;

/// <summary>Receives pub/sub messages published on other nodes, and replies to their queries about local subscribers.</summary>
/// <remarks>
/// Messages and queries are both byte arrays. A query is a RESP request: read as a message, its first bytes would give a channel length
/// larger than any message.
/// </remarks>
internal sealed class PeerMessages : ReceiveActor, IWithTimers
{
    public const string Name = "redis-news";

    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(500);

    private sealed record Refresh;

    public PeerMessages(PubSub pubSub)
    {
        Receive<Refresh>(_ => pubSub.Peers.Refresh());
        Receive<byte[]>(
            message =>
            {
                var channel = BinaryPrimitives.ReadInt32LittleEndian(message);
                pubSub.Deliver(message[4..(4 + channel)], message[(4 + channel)..]);
            },
            message =>
                message.Length >= 4
                && BinaryPrimitives.ReadInt32LittleEndian(message) is var channel
                && channel >= 0
                && channel <= message.Length - 4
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
    }

    /// <summary>Akka.NET sets it before the actor starts.</summary>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Connects this node's subscriptions to those of the others.</summary>
    public static Props Connect(NodeContext context, PubSub pubSub)
    {
        pubSub.TellOthers = (channel, text) => Tell(Others(), Pack(channel, text));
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

    private static byte[] Pack(byte[] channel, byte[] text)
    {
        var message = new byte[4 + channel.Length + text.Length];
        BinaryPrimitives.WriteInt32LittleEndian(message, channel.Length);
        channel.CopyTo(message, 4);
        text.CopyTo(message, 4 + channel.Length);
        return message;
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
