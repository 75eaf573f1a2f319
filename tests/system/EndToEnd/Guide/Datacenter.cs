using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Failover.EndToEnd.Guide;

/// <summary>The machines on which the manual's tasks run, their installation, and the checks that several tasks share.</summary>
/// <remarks>The operator's workstation is <c>/mnt</c> on node-0. A copy from there stands for <c>scp</c>.</remarks>
internal sealed partial class Datacenter : IAsyncDisposable
{
    /// <summary>Three for the installation, one to add, and one as a replacement.</summary>
    private const int Hosts = 5;

    private const string Key = "/kv-store/v1/kv/probe";
    private const string Write = """-X PUT -H 'Content-Type: application/json' -d '{"value":1}'""";

    private readonly HostNetwork _network = new("failover-g", "10.79.54", Hosts);

    public Datacenter()
    {
        _network.Make();
        Machines = [.. Enumerable.Range(0, Hosts).Select(i => new Machine($"node-{i}", _network.On(i), Shared.Path))];
        Members = [.. Machines[..3]];
    }

    /// <summary>Every machine's <c>/mnt</c>.</summary>
    public TemporaryDirectory Shared { get; } = new();

    public Machine[] Machines { get; }

    /// <summary>The machines that are expected to be in the formation.</summary>
    public List<Machine> Members { get; }

    public Machine First => Machines[0];

    private static GuidePage Installation => GuidePage.Section("install.md", "Three machines");

    public string AddressOf(int machine) => _network.Address(machine);

    public async Task Install()
    {
        await Task.WhenAll(Members.Select(Prepare));
        await OnWorkstation(WithAddresses(Installation.Step("Generate the credentials")));
        await Task.WhenAll(Members.Select(Configure));
        await OnMembers(Installation.Step("Start the node"));
        await AwaitInSync(Members);
    }

    /// <summary>Installs the programs.</summary>
    public async Task Prepare(Machine machine)
    {
        // The manual assumes the archive, systemd and a worker.
        var (release, tools) = (Path.GetFullPath(GuideFactAttribute.Release!), $"{AppContext.BaseDirectory}/Guide");
        await machine.Run(
            $"cp {release}/failover-*-linux-x64.tar.gz .; install {tools}/systemctl {tools}/worker /usr/local/bin"
        );
        await machine.Run(Installation.Step("Install the archive"));
        await machine.Run(WithAddresses(Installation.Step("Make the names resolvable")));
    }

    public Task Configure(Machine machine) =>
        machine.Run(
            For(machine, $"cp -r /mnt/credentials/node-0 .\n{Installation.Step("Configure the node")}", example: 0)
        );

    public Task<string[]> OnMembers(string commands) => Task.WhenAll(Members.Select(machine => machine.Run(commands)));

    public Task<string> OnWorkstation(string commands) => First.Run($"cd /mnt\n{commands}");

    public static async Task<JsonNode> Json(Machine machine, string command) =>
        JsonNode.Parse(await machine.Run(command))!;

    /// <summary>Asks one machine at a time, because a polled command takes CPU time from starting nodes.</summary>
    public async Task AwaitInSync(IEnumerable<Machine> observers)
    {
        var check = Installation.Step("Check the formation");
        foreach (var machine in observers)
        {
            var status = "";
            var failure = await Record.ExceptionAsync(() =>
                Until(
                    async () =>
                    {
                        (var exitCode, status, _) = await machine.Try(check);
                        return exitCode == 0
                            && Primary.Count(status) == 1
                            && Standby.Count(status) == Members.Count - 1;
                    },
                    $"{machine.Name} reports a primary, and all other members in sync"
                )
            );
            if (failure is not null)
                Assert.Fail($"{failure.Message}\n{status}");
        }
    }

    /// <summary>Adapts commands that the manual shows for the node with the number <paramref name="example"/>.</summary>
    public string For(Machine machine, string commands, int example) =>
        WithAddresses(
            commands
                .Replace($"node-{example}", machine.Name, StringComparison.Ordinal)
                .Replace($"10.0.0.1{example}", $"10.0.0.1{Array.IndexOf(Machines, machine)}", StringComparison.Ordinal)
        );

    public string WithAddresses(string commands) =>
        ExampleAddress.Replace(commands, address => AddressOf(address.Value[^1] - '0'));

    /// <summary>Expects exactly the members, three voters among them, and all data in the newest member's own replica.</summary>
    public async Task AssertMembers(Machine newest)
    {
        await AwaitInSync([newest]);
        var nodes = (await Json(First, "failover node list --json"))["nodes"]!
            .AsArray()
            .Where(node => (string?)node!["stage"] != "removed")
            .ToList();
        Assert.Equal(
            Members.Select(member => (member.Name, "active", 1)),
            nodes.Select(node => ((string)node!["node"]!, (string)node["stage"]!, (int)node["replicas"]!))
        );
        Assert.Equal(3, nodes.Count(node => (bool)node!["voter"]!));
        var replica = await newest.Run($"failover get-state {newest.Name} --json");
        Assert.Contains("\"before\"", replica, StringComparison.Ordinal);
        Assert.Contains("\"red\"", replica, StringComparison.Ordinal);
    }

    public async Task AssertRoles(Machine node)
    {
        var (read, write, admin) = (await Token("reader"), await Token("app"), await Token("ops"));
        Assert.Equal("401", await Status(node, token: "", "/state"));
        Assert.Equal("200", await Status(node, read, "/state"));
        Assert.Equal("403", await Status(node, read, Key, Write));
        Assert.StartsWith("20", await Status(node, write, Key, Write), StringComparison.Ordinal);
        Assert.Equal("403", await Status(node, write, "/nodes/node-0", "-X DELETE"));
        Assert.Equal("403", await Status(node, write, "/config"));
        Assert.Equal("200", await Status(node, admin, "/config"));
        Assert.StartsWith("NOPERM", await Redis(node, read, "del probe"), StringComparison.Ordinal);
        Assert.Equal("1", await Redis(node, write, "del probe"));
    }

    /// <summary>The newest token with this name in the workstation's file.</summary>
    public Task<string> Token(string name) =>
        OnWorkstation($"grep '^{name} ' credentials/tokens | tail -n 1 | cut -d ' ' -f 3");

    /// <summary>The status code of a request from node-0 to a node.</summary>
    /// <returns>000 if there is no response: revoking a token aborts its requests in flight.</returns>
    public Task<string> Status(Machine node, string token, string path, string options = "") =>
        First.Run(
            $"curl -sS -o /dev/null -w '%{{http_code}}' --cacert /mnt/credentials/ca.crt {options} "
                + (token is "" ? "" : $"-H 'Authorization: Bearer {token}' ")
                + $"https://{node.Name}:8080{path} || true"
        );

    public Task<string> Redis(Machine node, string token, string command) =>
        First.Run(
            $"REDISCLI_AUTH={token} redis-cli -h {node.Name} -p 6380 --tls --cacert /mnt/credentials/ca.crt {command}"
        );

    public async ValueTask DisposeAsync()
    {
        foreach (var machine in Machines)
            await machine.DisposeAsync();
        _network.Remove();
        Shared.Dispose();
    }

    [GeneratedRegex(@"\b10\.0\.0\.1\d\b")]
    private static partial Regex ExampleAddress { get; }

    [GeneratedRegex(@"^node-\d .* primary +primary ", RegexOptions.Multiline)]
    private static partial Regex Primary { get; }

    [GeneratedRegex(@"^node-\d .* standby +standby ", RegexOptions.Multiline)]
    private static partial Regex Standby { get; }
}
