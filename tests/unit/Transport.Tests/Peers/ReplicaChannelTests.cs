using System.Buffers.Binary;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Configuration;
using Failover.Core.Consensus;
using Failover.Core.Membership;
using Failover.Messages;

namespace Failover.Transport.Tests.Peers;

/// <summary>Two nodes over real sockets that have met each other.</summary>
public sealed class ReplicaChannelTests : IDisposable
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(20);
    private static readonly FormationId Formation = new(new Guid(1, 2, 3, new byte[8]));

    private readonly ActorSystem _one = Start("one");
    private readonly ActorSystem _other = Start("other");

    public void Dispose()
    {
        _one.Dispose();
        _other.Dispose();
    }

    [Fact]
    public async Task A_message_takes_the_short_way_once_there_is_a_connection_and_all_members_know_it()
    {
        var arrived = new TaskCompletionSource<ReplicaEnvelope>(TaskCreationOptions.RunContinuationsAsynchronously);
        ReplicaChannel.Of(_other).Received = arrived.SetResult;
        var message = new ReplicaEnvelope(
            new(0),
            new("one"),
            new ReplicaMessage.Ack(new(3), new ReplicaId(new("one"), default), 7)
        );
        Meet(ProtocolLevel.Newest);
        await Connect();

        Assert.True(ReplicaChannel.Of(_one).TrySend(new("other"), AddressOf(_other), message));
        Assert.Equal(message, await arrived.Task.WaitAsync(Soon));
        Assert.False(ReplicaChannel.Of(_one).TrySend(new("other"), AddressOf(_other).WithPort(1), message));
    }

    [Fact]
    public async Task A_stranger_who_sends_anything_there_loses_his_connection_and_nobody_else_does()
    {
        Meet(ProtocolLevel.Newest);
        using var stranger = new TcpClient();
        await stranger.ConnectAsync("127.0.0.1", AddressOf(_other).Port!.Value);
        var frame = new byte[] { 0, 0, 0, 0, 0xFF, 0xFF, 0xFF };
        BinaryPrimitives.WriteInt32LittleEndian(frame, int.MinValue | 3);

        await stranger.GetStream().WriteAsync(frame);

        Assert.Equal(0, await stranger.GetStream().ReadAsync(new byte[1]).AsTask().WaitAsync(Soon));
        await Connect();
    }

    /// <summary>The engine makes a connection for its first message.</summary>
    private async Task Connect()
    {
        var target = _one.ActorSelection($"{AddressOf(_other)}/user/target");
        _other.ActorOf(Props.Create(() => new Target()), "target");
        await target.ResolveOne(Soon);
    }

    private void Meet(ProtocolLevel level)
    {
        Introduce(_one, "one", "other", level);
        Introduce(_other, "other", "one", level);
    }

    private static void Introduce(ActorSystem system, string self, string peer, ProtocolLevel level)
    {
        var state = new FormationState(
            Formation,
            1,
            [],
            ImmutableSortedDictionary<PartitionId, View>.Empty,
            Paused: false,
            [],
            []
        )
        {
            Level = level,
        };
        var peers = new AdmittedPeers(Formation).With(new PeerIdentity(new(peer), new(1), peer)).In(state);
        MessageAuthenticator.Of(system).Renew(ProcessId.Of(new(self), new(1)), peers, Secrets.None);
    }

    private static Address AddressOf(ActorSystem system) => ((ExtendedActorSystem)system).Provider.DefaultAddress;

    private static ActorSystem Start(string name) =>
        ActorSystem.Create(
            name,
            ConfigurationFactory
                .ParseString("akka { loglevel = OFF, remote.dot-netty.tcp.port = 0, cluster.seed-nodes = [] }")
                .WithFallback(ReferenceConfig.Value)
        );

    private sealed class Target : ReceiveActor;
}
