using System.Net;
using System.Net.Sockets;
using Akka.Configuration;
using Akka.TestKit;
using Failover.Core.Detection;
using Failover.Core.Membership;
using Failover.Core.Voting;
using Failover.Formation;
using Failover.Messages;
using Failover.Node.Heartbeats;
using Microsoft.Extensions.Logging.Abstractions;

namespace Failover.Node.Tests.Heartbeats;

/// <summary>The heartbeat port of a node that has mutual TLS and no secret, over real sockets.</summary>
public sealed class HeartbeatTlsTests : Akka.TestKit.Xunit.TestKit
{
    private static readonly NodeId App1 = new("app1");
    private static readonly byte[] Response = HeartbeatCodec.Encode(new LeaseResponses(App1, Instant.Zero, []));
    private static readonly byte[] Beat = HeartbeatCodec.Encode(
        new Heartbeat(new NodeReport(App1, new(1), null, 0, false, []), Instant.Zero)
    );

    private readonly ActorLoop _loop = new("test-heartbeats", _ => { });
    private readonly TestCertificates _certificates = new();
    private readonly TestProbe _dialing;
    private readonly TestProbe _listening;
    private readonly HeartbeatListener _listener;
    private volatile NodeInfo[] _admitted = [];

    public HeartbeatTlsTests()
        : base("akka.loglevel = WARNING")
    {
        (_dialing, _listening) = (CreateTestProbe(), CreateTestProbe());
        _listener = new(IPAddress.Loopback, 0, _listening, _loop, tls: TlsOf(_certificates));
        _listener.Start();
        _admitted = [Peer];
    }

    private NodeInfo Peer =>
        new(App1, new(1), [], "akka.ssl.tcp://test@127.0.0.1:1", "", "127.0.0.1", _listener.Port, "1");

    [Fact]
    public void A_certified_peer_exchanges_frames()
    {
        using var dialer = Connected(Peer, _certificates);

        _loop.Run(() => dialer.TrySend(Beat));
        var link = (HeartbeatConnection)_listening.ExpectMsg<VoterInput.HeartbeatReceived>().Link;
        _loop.Run(() => link.TrySend(Response));

        _dialing.ExpectMsg<VoterInput.LeaseResponsesReceived>();
    }

    [Fact]
    public void Every_frame_that_was_accepted_before_the_socket_filled_up_arrives()
    {
        using var dialer = Connected(Peer, _certificates);
        byte[] batch = [.. Enumerable.Repeat(Response, 5000).SelectMany(frame => frame)];
        var sent = 0;

        // The listener shares the loop, so it reads nothing meanwhile.
        _loop.Run(() =>
        {
            while (dialer.TrySend(batch))
                sent += 5000;
        });

        Assert.NotEqual(0, sent);
        Assert.All(_listening.ReceiveN(sent, TimeSpan.FromSeconds(60)), frame =>
            Assert.IsType<VoterInput.LeaseResponsesReceived>(frame)
        );
    }

    [Fact]
    public async Task A_plaintext_heartbeat_is_refused()
    {
        using var outsider = new TcpClient();
        await outsider.ConnectAsync(IPAddress.Loopback, _listener.Port);

        await outsider.GetStream().WriteAsync(Beat);

        var end = await Record.ExceptionAsync(async () =>
            Assert.Equal(
                0,
                await outsider.GetStream().ReadAsync(new byte[1]).AsTask().WaitAsync(TimeSpan.FromSeconds(10))
            )
        );
        Assert.True(end is null or IOException, $"{end}");
        _listening.ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public void A_certificate_of_another_authority_is_refused()
    {
        using var foreign = new TestCertificates("another authority");
        using var dialer = new HeartbeatDialer(Peer, _dialing, _loop, tls: TlsOf(foreign, "suppress-validation = on"));

        dialer.Start();

        Assert.Contains("certificate", _listening.ExpectMsg<InvalidHeartbeatFrame>().What);
    }

    [Fact]
    public void Plaintext_is_accepted_only_until_the_last_older_node_is_upgraded()
    {
        var older = Peer with { NewestLevel = ProtocolLevel.Minimum };
        _admitted = [older];
        using var dialer = Connected(older, _certificates);
        dialer.TrySend(Beat);
        _listening.ExpectMsg<VoterInput.HeartbeatReceived>();

        _admitted = [Peer];
        dialer.TrySend(Beat);

        _dialing.ExpectMsg<VoterInput.LinkChanged>(changed => changed.State == HeartbeatLinkState.Lost);
        _listening.ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public void A_process_that_exits_is_still_detected_by_its_closed_port()
    {
        using var dialer = Connected(Peer, _certificates);

        _listener.Dispose();

        _dialing.FishForMessage(message => message is VoterInput.LinkChanged { State: HeartbeatLinkState.Refused });
    }

    protected override void Dispose(bool disposing)
    {
        _listener.Dispose();
        base.Dispose(disposing);
        _loop.Dispose();
        _certificates.Dispose();
    }

    private HeartbeatDialer Connected(NodeInfo peer, TestCertificates certificates)
    {
        var dialer = new HeartbeatDialer(peer, _dialing, _loop, tls: TlsOf(certificates));
        dialer.Start();
        _dialing.ExpectMsg<VoterInput.LinkChanged>(changed => changed.State == HeartbeatLinkState.Connected);
        return dialer;
    }

    private HeartbeatTls TlsOf(TestCertificates authority, string setting = "")
    {
        var ssl = ConfigurationFactory.ParseString(
            $$"""
            certificate { path = "{{authority.Pkcs12()}}", password = {{TestCertificates.Password}} }
            {{setting}}
            """
        );
        return new(new PeerTls(ssl, TimeProvider.System, NullLogger.Instance), () => _admitted);
    }
}
