using System.Net;
using System.Net.Sockets;
using Failover.Client.Local;

namespace Failover.Client.Tests.Local;

public sealed class FormationPlanTests : IDisposable
{
    private static readonly UpRequest AnyPorts = new(HttpPort: 0);

    private readonly PortReservations _ports = new();

    public void Dispose() => _ports.Dispose();

    [Fact]
    public void Monitors_come_first_and_the_http_ports_run_on()
    {
        var first = FreeRange(4);

        var plan = Make(new(Nodes: 3, HttpPort: first), null);

        Assert.Equal(["monitor1", "app1", "app2", "app3"], plan.Nodes.Select(node => node.Name));
        Assert.Equal(["monitor", "data", "data", "data"], plan.Nodes.Select(node => Assert.Single(node.Roles)));
        Assert.Equal(Enumerable.Range(first, 4), plan.Nodes.Select(node => node.Endpoint.Port));
        Assert.Equal(1, plan.Partitions);
    }

    [Fact]
    public void The_partitions_setting_counts_for_a_new_formation_only()
    {
        var sixteen = AnyPorts with { Settings = ["failover.partitions=4", "failover.partitions = 16"] };

        Assert.Equal(16, Make(sixteen, null).Partitions);
        Assert.Equal(1, Make(sixteen, Make(AnyPorts, null)).Partitions);
    }

    [Fact]
    public void Two_sites_have_the_same_nodes_and_follow_each_other()
    {
        var plan = Make(AnyPorts with { Sites = 2, Nodes = 1 }, null);
        var program = new NodeProgram("dotnet", "/bin/Failover.Node.dll");

        Assert.Equal(["a-monitor1", "a-app1", "b-monitor1", "b-app1"], plan.Nodes.Select(node => node.Name));
        var settings = program.Arguments(plan, plan.Nodes[1], "/d/a-app1");
        Assert.Contains("failover.voters=[\"a-monitor1\",\"a-app1\"]", settings);
        Assert.Contains($"failover.site.follow=[\"{plan.Nodes[3].Http}\"]", settings);
        Assert.Contains("failover.site.first=on", settings);
        Assert.Contains("failover.site.witness=\"/d/witness\"", settings);
    }

    [Theory]
    [InlineData(2, "monitor1,app1,app2")]
    [InlineData(3, "monitor1,app1,app2")]
    [InlineData(4, "monitor1,app1,app2,app3,app4")]
    public void An_odd_number_of_nodes_votes(int nodes, string voters)
    {
        var plan = Make(AnyPorts with { Nodes = nodes }, null);

        Assert.Contains(
            $"failover.voters=[\"{voters.Replace(",", "\",\"", StringComparison.Ordinal)}\"]",
            new NodeProgram("dotnet", "/bin/Failover.Node.dll").Arguments(plan, plan.Nodes[0], "/d/monitor1")
        );
    }

    [Fact]
    public void Any_free_ports_are_all_different_and_none_that_a_client_may_be_lent()
    {
        var plan = Make(AnyPorts with { Nodes = 9 }, null);

        var ports = plan
            .Nodes.SelectMany(n => new[] { n.Endpoint.Port, n.RemotePort, new Uri($"redis://{n.Redis}").Port })
            .ToArray();
        Assert.Equal(30, ports.Distinct().Count());
        Assert.All(ports, port => Assert.InRange(port, 1024, 32_767));
    }

    [Fact]
    public void A_second_start_keeps_the_nodes_and_every_remoting_port_that_is_still_free()
    {
        var previous = Make(AnyPorts with { Nodes = 3, Partitions = 2 }, null);
        using var stranger = new TcpListener(IPAddress.Loopback, previous.Nodes[1].RemotePort);
        stranger.Start();

        var plan = Make(AnyPorts, previous);

        Assert.Equal(2, plan.Partitions);
        Assert.Equal(previous.Nodes.Select(node => node.Name), plan.Nodes.Select(node => node.Name));
        Assert.Equal(
            [true, false, true, true],
            plan.Nodes.Zip(previous.Nodes, (now, before) => now.RemotePort == before.RemotePort)
        );
    }

    [Fact]
    public void A_second_start_keeps_the_ports_that_clients_know()
    {
        var previous = Make(AnyPorts with { Garnet = "garnet" }, null);

        var plan = Make(new UpRequest(Garnet: "garnet"), previous);

        Assert.Equal(
            previous.Nodes.Select(node => (node.Http, node.Redis, node.Garnet)),
            plan.Nodes.Select(node => (node.Http, node.Redis, node.Garnet))
        );
    }

    [Fact]
    public void A_second_start_is_refused_while_clients_of_Redis_would_find_another_program()
    {
        var previous = Make(AnyPorts, null);
        var port = new Uri($"redis://{previous.Nodes[1].Redis}").Port;
        using var stranger = new TcpListener(IPAddress.Loopback, port);
        stranger.Start();

        var failure = Assert.Throws<CommandException>(() => Make(new(), previous));

        Assert.StartsWith($"port {port}, the Redis port of app1, is in use", failure.Message, StringComparison.Ordinal);
        Assert.NotEqual(previous.Nodes[1].Redis, Make(AnyPorts, previous).Nodes[1].Redis);
    }

    [Fact]
    public void A_second_start_does_not_change_what_the_data_was_made_for()
    {
        var previous = Make(AnyPorts, null);

        var failure = Assert.Throws<CommandException>(() => Make(new(Nodes: 3), previous));

        Assert.StartsWith("--nodes 3 does not match", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_http_port_that_is_taken_is_named_with_its_node()
    {
        var first = FreeRange(3);
        using var stranger = new TcpListener(IPAddress.Loopback, first + 1);
        stranger.Start();

        var failure = Assert.Throws<CommandException>(() => Make(new(HttpPort: first), null));

        Assert.StartsWith(
            $"port {first + 1}, the HTTP port of app1, is in use",
            failure.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Formations_that_start_together_share_no_port()
    {
        var first = Make(new(HttpPort: FreeRange(3), Garnet: "garnet"), null);
        using var others = new PortReservations();

        var second = FormationPlan.Make(new(HttpPort: FreeRange(3, others), Garnet: "garnet"), null, others);

        Assert.Empty(Addresses(first).Intersect(Addresses(second)));

        static IEnumerable<string> Addresses(FormationDocument plan) =>
            plan.Nodes.SelectMany(node => new[] { node.Http, node.Redis, node.Garnet }).OfType<string>();
    }

    [Fact]
    public void The_http_port_of_a_formation_that_is_still_starting_is_in_use()
    {
        var request = new UpRequest(HttpPort: FreeRange(3));
        Make(request, null);
        using var others = new PortReservations();

        var failure = Assert.Throws<CommandException>(() => FormationPlan.Make(request, null, others));

        Assert.StartsWith($"port {request.HttpPort}, the HTTP port", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Released_ports_are_available_to_other_commands()
    {
        var port = Make(AnyPorts, null).Nodes[0].RemotePort;
        using var others = new PortReservations();
        Assert.False(others.TryReserve(port));

        _ports.Release();

        // A process that another test is starting shares this one's sockets until it has called exec.
        Assert.True(SpinWait.SpinUntil(() => others.TryReserve(port), TimeSpan.FromSeconds(10)));
    }

    private FormationDocument Make(UpRequest request, FormationDocument? previous) =>
        FormationPlan.Make(request, previous, _ports);

    private int FreeRange(int length, PortReservations? ports = null) =>
        Enumerable
            .Range(10_240, 20_000)
            .First(first => Enumerable.Range(first, length).All((ports ?? _ports).TryReserve));
}
