using Akka.Actor;
using Failover.Core;
using Failover.Core.Consensus;
using Failover.Core.Membership;

namespace Failover.Messages.Tests;

/// <summary>Messages between two nodes over the real serializer: a node hears only senders that it has met, and that know the secret.</summary>
public sealed class MessageAuthenticatorTests : IDisposable
{
    private static readonly FormationId Ours = new(Guid.NewGuid());
    private static readonly NodeId App1 = new("app1");
    private static readonly NodeId App2 = new("app2");
    private static readonly Incarnation Run = new(7);

    private readonly ActorSystem _here = ActorSystem.Create("here");
    private readonly ActorSystem _there = ActorSystem.Create("there");

    public void Dispose()
    {
        _here.Dispose();
        _there.Dispose();
    }

    [Fact]
    public void A_message_of_a_guest_is_heard()
    {
        Node(_here, App1, Ours, peer: App2);
        Node(_there, App2, Ours, peer: App1);

        Assert.IsType<NextPart>(Sent());
    }

    [Fact]
    public void A_message_of_another_formation_comes_from_outside()
    {
        Node(_here, App1, Ours, peer: App2);
        Node(_there, App2, new FormationId(Guid.NewGuid()), peer: App1);

        Assert.Equal(new NextPart(1), Assert.IsType<UnauthenticatedMessage>(Sent()).Message);
    }

    [Fact]
    public void A_message_of_a_process_that_was_not_met_comes_from_outside_too()
    {
        Node(_here, App1, Ours, peer: new NodeId("app3"));
        Node(_there, App2, Ours, peer: App1);

        Assert.IsType<UnauthenticatedMessage>(Sent());
    }

    [Fact]
    public void A_message_without_a_seal_is_dropped()
    {
        Node(_here, App1, Ours, peer: App2);

        Assert.IsNotType<NextPart>(Sent());
    }

    [Theory]
    [InlineData("the-first-one-of-all", "the-first-one-of-all", true)]
    [InlineData("the-next-secret-of-all the-first-one-of-all", "the-first-one-of-all", true)]
    [InlineData("the-first-one-of-all the-next-secret-of-all", "the-next-secret-of-all the-first-one-of-all", true)]
    [InlineData("the-first-one-of-all", "another-secret-it-is", false)]
    [InlineData("the-first-one-of-all", "", false)]
    public void With_a_secret_only_those_are_heard_who_sign_with_one_of_the_known_ones(
        string here,
        string there,
        bool isHeard
    )
    {
        Node(_here, App1, Ours, peer: App2, here, level: 1, signed: true);
        Node(_there, App2, Ours, peer: App1, there, level: 1, signed: true);

        Assert.Equal(isHeard, Sent() is NextPart);
    }

    [Fact]
    public void While_not_all_members_know_the_secret_those_are_heard_who_sign_nothing()
    {
        Node(_here, App1, Ours, peer: App2, "the-first-one-of-all", level: 1);
        Node(_there, App2, Ours, peer: App1, level: 1);

        Assert.IsType<NextPart>(Sent());
    }

    [Fact]
    public void A_heartbeat_that_was_recorded_is_worth_nothing_to_another_process()
    {
        const string secret = "the-first-one-of-all";
        Node(_there, App2, Ours, peer: App1, secret, level: 1, signed: true);
        var frame = HeartbeatCodec.Sign(
            HeartbeatCodec.Encode(new Core.Voting.LeaseResponses(App2, Instant.Zero, [])),
            MessageAuthenticator.Of(_there),
            ProcessId.Of(App1, Run)
        );

        Node(_here, App1, Ours, peer: App2, secret, level: 1, signed: true);
        Assert.True(HeartbeatCodec.IsTrusted(frame.AsSpan(HeartbeatCodec.HeaderBytes), MessageAuthenticator.Of(_here)));

        Node(_here, App1, Ours, peer: App2, secret, level: 1, signed: true, run: 8);
        Assert.False(
            HeartbeatCodec.IsTrusted(frame.AsSpan(HeartbeatCodec.HeaderBytes), MessageAuthenticator.Of(_here))
        );
    }

    [Theory]
    [InlineData("app1", true)]
    [InlineData("app3", false)]
    public void Beside_the_heartbeats_votes_of_a_process_that_was_not_met_are_not_heard(string met, bool isHeard)
    {
        Node(_here, App2, Ours, peer: new NodeId(met), level: 1);
        Node(_there, App1, Ours, peer: App2, level: 1);
        var frame = HeartbeatCodec.Sign(
            HeartbeatCodec.Encode(new RegisterEnvelope(App1, RegisterMessage.StateRequest.Instance)),
            MessageAuthenticator.Of(_there),
            ProcessId.Of(App2, Run)
        );

        Assert.Equal(
            isHeard,
            HeartbeatCodec.IsAccepted(frame.AsSpan(HeartbeatCodec.HeaderBytes), MessageAuthenticator.Of(_here))
        );
    }

    [Fact]
    public void Each_byte_that_is_changed_breaks_the_signature()
    {
        const string secret = "the-first-one-of-all";
        Node(_here, App1, Ours, peer: App2, secret, level: 1, signed: true);
        Node(_there, App2, Ours, peer: App1, secret, level: 1, signed: true);
        var message = new WireSerializer((ExtendedActorSystem)_there).ToBinary(new NextPart(1));
        var here = MessageAuthenticator.Of(_here);
        Assert.True(here.Accepts(message, (byte)'N'));
        Assert.False(here.Accepts(message, (byte)'M'));

        for (var i = 0; i < message.Length; i++)
        {
            message[i] ^= 1;
            Assert.False(here.Accepts(message, (byte)'N'));
            message[i] ^= 1;
        }
    }

    /// <summary>What arrives here of a message from there.</summary>
    private object Sent()
    {
        var (here, there) = (
            new WireSerializer((ExtendedActorSystem)_here),
            new WireSerializer((ExtendedActorSystem)_there)
        );
        var message = new NextPart(1);
        return here.FromBinary(there.ToBinary(message), there.Manifest(message));
    }

    private static void Node(
        ActorSystem system,
        NodeId node,
        FormationId formation,
        NodeId peer,
        string secret = "",
        int level = 0,
        bool signed = false,
        long run = 7
    )
    {
        var peers = new AdmittedPeers(formation)
            .With(new PeerIdentity(peer, Run, "anywhere"))
            .In(
                new FormationState(formation, 1, [], ImmutableSortedDictionary<PartitionId, View>.Empty, false, [], [])
                {
                    Level = new(level),
                    IsSigned = signed,
                }
            );
        MessageAuthenticator.Of(system).Renew(ProcessId.Of(node, new Incarnation(run)), peers, Secrets.Parse(secret));
    }
}
