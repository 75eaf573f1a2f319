using System.Net;
using System.Net.Sockets;
using DnsClient;
using DnsClient.Protocol;
using Failover.Node.Dns;
using Failover.Node.Tests.Configuration;
using Microsoft.Extensions.Logging.Abstractions;

namespace Failover.Node.Tests.Dns;

/// <summary>A client's library asks over a real socket. app1 is primary, app2 its standby.</summary>
public sealed class DnsTests : IAsyncLifetime
{
    private readonly IPEndPoint _address = FreeAddress();
    private readonly FakeService _node = new();
    private DnsListener _listener = null!;
    private LookupClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        var settings = SettingsTests.Read(
            $"failover.dns.port={_address.Port}",
            "failover.service={ name = orders, port = 5432 }"
        );
        _listener = new DnsListener(settings, () => new DnsAnswers(settings, _node), NullLogger<DnsListener>.Instance);
        await _listener.StartAsync(CancellationToken.None);
        _client = new LookupClient(new LookupClientOptions(_address) { UseCache = false, UseTcpFallback = false });
    }

    public async ValueTask DisposeAsync()
    {
        await _listener.StopAsync(CancellationToken.None);
        _listener.Dispose();
    }

    [Theory]
    [InlineData("primary.orders.failover", "app1")]
    [InlineData("Standby.Orders.Failover", "app2")]
    [InlineData("monitor1.orders.failover", "monitor1")]
    public async Task A_name_leads_to_the_node_that_has_the_role_now(string name, string node)
    {
        var address = Assert.Single((await _client.QueryAsync(name, QueryType.A)).Answers.ARecords());
        Assert.Equal((IPAddress.Loopback, 0), (address.Address, address.InitialTimeToLive));

        var service = Assert.Single((await _client.QueryAsync(name, QueryType.SRV)).Answers.SrvRecords());
        Assert.Equal(($"{node}.orders.failover.", 5432), (service.Target.Value, service.Port));
    }

    [Fact]
    public async Task The_primary_of_another_partition_does_not_stand_in_for_that_of_the_first()
    {
        var first = _node.Current.Partitions[0];
        _node.Current = _node.Current with
        {
            Partitions = [first with { Serving = false }, first with { Partition = new(1), Primary = new("app2") }],
        };

        Assert.Empty((await _client.QueryAsync("primary.orders.failover", QueryType.A)).Answers);
    }

    [Fact]
    public async Task A_service_is_found_below_its_own_name_and_nothing_else_there()
    {
        var service = await _client.QueryAsync("_pg._tcp.Primary.orders.failover", QueryType.SRV);
        Assert.Equal("app1.orders.failover.", Assert.Single(service.Answers.SrvRecords()).Target.Value);
        Assert.Empty((await _client.QueryAsync("_pg._tcp.primary.orders.failover", QueryType.A)).Answers);
        Assert.True((await _client.QueryAsync("_pg._tcp.app9.orders.failover", QueryType.SRV)).HasError);
    }

    [Theory]
    [InlineData("orders.failover", DnsHeaderResponseCode.NoError)]
    [InlineData("_tcp.primary.orders.failover", DnsHeaderResponseCode.NoError)]
    [InlineData("primary.orders.failover", DnsHeaderResponseCode.NoError)]
    [InlineData("app9.orders.failover", DnsHeaderResponseCode.NotExistentDomain)]
    public async Task That_there_is_nothing_may_not_be_remembered(string name, DnsHeaderResponseCode code)
    {
        _node.Current = Formations.With(view: p => p with { Serving = false });

        var none = await _client.QueryAsync(name, QueryType.A);

        Assert.Equal((code, 0), (none.Header.ResponseCode, none.Answers.Count));
        var authority = Assert.IsType<SoaRecord>(Assert.Single(none.Authorities));
        Assert.Equal(
            ("orders.failover.", 0, 0u),
            (authority.DomainName.Value, authority.InitialTimeToLive, authority.Minimum)
        );
        Assert.Single((await _client.QueryAsync("orders.failover", QueryType.SOA)).Answers.SoaRecords());
    }

    [Fact]
    public async Task Only_nodes_that_are_there_are_named()
    {
        _node.Current = Formations.With(view: p => p with { Serving = false });

        var none = await _client.QueryAsync("primary.orders.failover", QueryType.A);
        Assert.Equal((DnsHeaderResponseCode.NoError, 0), (none.Header.ResponseCode, none.Answers.Count));
        var unknown = await _client.QueryAsync("app9.orders.failover", QueryType.A);
        Assert.Equal(DnsHeaderResponseCode.NotExistentDomain, unknown.Header.ResponseCode);
        var foreign = await _client.QueryAsync("example.com", QueryType.A);
        Assert.Equal(DnsHeaderResponseCode.Refused, foreign.Header.ResponseCode);
    }

    [Theory]
    [InlineData("")]
    [InlineData("00")]
    // A name that points to itself; one that ends early; a question that is an answer.
    [InlineData("000100000001000000000000C00C00010001")]
    [InlineData("0001000000010000000000003F61")]
    [InlineData("00018000000100000000000000000100010001")]
    public async Task A_packet_that_is_no_question_is_not_answered_and_does_no_harm(string packet)
    {
        using var socket = new UdpClient();
        await socket.SendAsync(Convert.FromHexString(packet), _address);
        await socket.SendAsync(new byte[60_000], _address);

        Assert.Single((await _client.QueryAsync("primary.orders.failover", QueryType.A)).Answers);
        Assert.Equal(0, socket.Available);
    }

    [Fact]
    public void No_packet_breaks_the_parser()
    {
        var answers = new DnsAnswers(SettingsTests.Read(), _node);
        var question = Convert.FromHexString(
            "000101000001000000000001077072696D6172790464617461086661696C6F7665720000010001"
        );
        Assert.NotNull(answers.Answer(question));
        var random = new Random(1);

        for (var i = 0; i < 20_000; i++)
        {
            var packet = question.ToArray();
            for (var changes = random.Next(1, 4); changes > 0; changes--)
                packet[random.Next(packet.Length)] = (byte)random.Next(256);
            Assert.InRange(answers.Answer(packet.AsSpan(0, random.Next(packet.Length + 1)))?.Length ?? 0, 0, 512);
        }
    }

    private static IPEndPoint FreeAddress()
    {
        using var socket = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        return (IPEndPoint)socket.Client.LocalEndPoint!;
    }
}
