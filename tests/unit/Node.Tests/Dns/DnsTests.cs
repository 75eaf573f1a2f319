using System.Net;
using System.Net.Sockets;
using DnsClient;
using DnsClient.Protocol;
using Failover.Node.Configuration;
using Failover.Node.Dns;
using Failover.Node.Tests.Configuration;
using Failover.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Failover.Node.Tests.Dns;

/// <summary>A client's library asks over a real socket. app1 is primary, app2 its standby.</summary>
public sealed class DnsTests : IAsyncLifetime
{
    /// <summary>A query for primary.orders.failover, after its length.</summary>
    private static readonly byte[] TcpQuery = Convert.FromHexString(
        "0029000101000001000000000000077072696D617279066F7264657273086661696C6F7665720000010001"
    );

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(20);

    private readonly IPEndPoint _address = new(IPAddress.Loopback, FreePort.Take());
    private readonly FakeService _node = new();
    private readonly FakeTimeProvider _time = new();
    private DnsListener _listener = null!;
    private LookupClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        _listener = Listener(_address.Port);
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
    [InlineData("master.orders.failover", "app1")]
    [InlineData("Standby.Orders.Failover", "app2")]
    [InlineData("monitor1.orders.failover", "monitor1")]
    public async Task A_name_leads_to_the_node_that_has_the_role_now(string name, string node)
    {
        var address = Assert.Single((await _client.QueryAsync(name, QueryType.A)).Answers.ARecords());
        Assert.Equal((IPAddress.Loopback, 0), (address.Address, address.InitialTimeToLive));

        var service = Assert.Single((await _client.QueryAsync(name, QueryType.SRV)).Answers.SrvRecords());
        Assert.Equal(($"{node}.orders.failover.", 5432), (service.Target.Value, service.Port));
    }

    [Theory]
    [InlineData("primary", false, 0)]
    [InlineData("primary", true, 1)]
    [InlineData("standby", false, 1)]
    [InlineData("standby", true, 2)]
    public async Task An_application_is_named_only_once_it_serves_or_is_eligible(string role, bool isReady, int records)
    {
        var formation =
            role == "primary" ? Formations.Serving() : Formations.With(view: p => p with { Primary = null });
        _node.Current = Formations.WithApplication(
            formation,
            new(role, isReady && role == "primary", isReady, 9, null)
        );

        Assert.Equal(records, (await _client.QueryAsync($"{role}.orders.failover", QueryType.A)).Answers.Count);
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

    [Fact]
    public async Task The_name_that_Consul_gives_the_master_resolves_within_its_own_domain()
    {
        var service = await _client.QueryAsync("master.orders.service.consul", QueryType.SRV);

        Assert.Equal("app1.orders.service.consul.", Assert.Single(service.Answers.SrvRecords()).Target.Value);
        Assert.Single((await _client.QueryAsync("master.orders.service.consul", QueryType.A)).Answers.ARecords());
        var foreign = await _client.QueryAsync("master.solr.service.consul", QueryType.A);
        Assert.Equal(DnsHeaderResponseCode.Refused, foreign.Header.ResponseCode);
    }

    [Fact]
    public async Task A_node_that_is_called_master_keeps_its_name()
    {
        AddStandbys("master");

        var service = await _client.QueryAsync("master.orders.failover", QueryType.SRV);

        Assert.Equal("master.orders.failover.", Assert.Single(service.Answers.SrvRecords()).Target.Value);
    }

    [Fact]
    public async Task A_response_that_is_too_large_for_UDP_is_complete_over_TCP()
    {
        AddStandbys([.. Enumerable.Range(3, 40).Select(number => $"app{number}")]);
        var client = new LookupClient(new LookupClientOptions(_address) { UseCache = false });

        var overUdp = await Assert.ThrowsAsync<DnsResponseException>(() =>
            _client.QueryAsync("standby.orders.failover", QueryType.SRV)
        );
        var complete = await client.QueryAsync("standby.orders.failover", QueryType.SRV);

        Assert.Contains("truncated", overUdp.Message, StringComparison.Ordinal);
        Assert.Equal((false, 41), (complete.Header.ResultTruncated, complete.Answers.Count));
    }

    [Fact]
    public async Task A_connection_answers_pipelined_and_split_queries_until_one_is_overdue()
    {
        using var client = await Connect();
        var almost = DnsConnection.IdleTimeout - TimeSpan.FromMilliseconds(1);

        await client.SendAsync((byte[])[.. TcpQuery, .. TcpQuery, TcpQuery[0]]);
        await IsAnswered(client);
        await IsAnswered(client);
        _time.Advance(almost);
        await client.SendAsync(TcpQuery.AsMemory(1));
        await IsAnswered(client);
        _time.Advance(almost);
        await client.SendAsync((byte[])[.. TcpQuery, .. TcpQuery.AsSpan(0, 5)]);
        await IsAnswered(client);
        _time.Advance(DnsConnection.IdleTimeout);

        await IsClosed(client);
    }

    [Fact]
    public async Task Connections_beyond_the_limit_are_closed_until_others_time_out_and_UDP_still_works()
    {
        List<Socket> idle = [];
        while (idle.Count < DnsListener.MaxConnections)
        {
            idle.Add(await Connect());
            await idle[^1].SendAsync(TcpQuery);
            await IsAnswered(idle[^1]);
        }

        using var excess = await Connect();
        await IsClosed(excess);
        Assert.Single((await _client.QueryAsync("primary.orders.failover", QueryType.A)).Answers);

        _time.Advance(DnsConnection.IdleTimeout);
        await Task.WhenAll(idle.Select(IsClosed));
        idle.ForEach(client => client.Dispose());
        using var next = await Connect();
        await next.SendAsync(TcpQuery);
        await IsAnswered(next);
    }

    [Theory]
    [InlineData("0000")]
    [InlineData("0012000100000001000000000000C00C00010001")]
    public async Task A_connection_that_sends_no_query_is_closed(string bytes)
    {
        using var client = await Connect();

        await client.SendAsync(Convert.FromHexString(bytes));

        await IsClosed(client);
    }

    [Fact]
    public async Task A_port_that_is_taken_for_TCP_is_named()
    {
        var port = FreePort.Take();
        using var other = new TcpListener(IPAddress.Loopback, port);
        other.Start();
        using var listener = Listener(port);

        var refused = await Assert.ThrowsAsync<SettingsException>(() => listener.StartAsync(CancellationToken.None));

        Assert.StartsWith(
            $"failover.dns.port, {port}, cannot be used for TCP",
            refused.Message,
            StringComparison.Ordinal
        );
    }

    private static async Task IsAnswered(Socket client)
    {
        using var timeout = new CancellationTokenSource(MaxWait);
        await using var stream = new NetworkStream(client);
        var length = new byte[2];
        await stream.ReadExactlyAsync(length, timeout.Token);
        var response = new byte[(length[0] << 8) + length[1]];
        await stream.ReadExactlyAsync(response, timeout.Token);
        Assert.Equal(IPAddress.Loopback, new IPAddress(response.AsSpan()[^4..]));
    }

    private static async Task IsClosed(Socket client)
    {
        try
        {
            Assert.Equal(0, await client.ReceiveAsync(new byte[1]).WaitAsync(MaxWait));
        }
        catch (SocketException closed)
        {
            // The server had not read everything.
            Assert.Equal(SocketError.ConnectionReset, closed.SocketErrorCode);
        }
    }

    private async Task<Socket> Connect()
    {
        var client = new Socket(_address.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await client.ConnectAsync(_address);
        return client;
    }

    private void AddStandbys(params string[] names)
    {
        var nodes = _node.Current.Nodes;
        var standby = nodes.Single(node => node.Node.Value == "app2");
        _node.Current = _node.Current with
        {
            Nodes = [.. nodes, .. names.Select(name => standby with { Node = new(name) })],
        };
    }

    private DnsListener Listener(int port)
    {
        var settings = SettingsTests.Read(
            $"failover.dns.port={port}",
            "failover.service={ name = orders, port = 5432 }"
        );
        return new DnsListener(
            settings,
            () => new DnsAnswers(settings, _node),
            _time,
            NullLogger<DnsListener>.Instance
        );
    }
}
