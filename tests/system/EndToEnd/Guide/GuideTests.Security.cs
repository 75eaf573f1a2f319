namespace Failover.EndToEnd.Guide;

/// <summary>The tasks of docs/operate/security.md.</summary>
public sealed partial class GuideTests
{
    private const string Key = "/kv-store/v1/kv/probe";
    private const string Write = """-X PUT -H 'Content-Type: application/json' -d '{"value":1}'""";

    private async Task AssertSecured()
    {
        foreach (var machine in _members)
            await AssertRoles(machine);
        Assert.NotEqual(0, (await First.Try("curl -fsS http://node-1:8080/liveness")).ExitCode);
        Assert.Equal("", await First.Run("find /etc/failover /mnt/credentials -type f -perm /077 ! -name '*.crt'"));
    }

    private async Task AssertRoles(Machine node)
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

    private async Task RotateToken()
    {
        var rotation = GuidePage.Section("security.md", "Rotate a token");
        var install = $"cp /mnt/credentials/tokens .\n{rotation.Step("Install the file")}";
        var (old, processes) = (await Token("app"), await NodeProcesses());

        await OnWorkstation(rotation.Step("Add the new token"));
        var current = await Token("app");
        await OnMembers(install);
        foreach (var node in _members)
        {
            await Until(async () => await Status(node, current, "/state") == "200", "the new token is accepted");
            Assert.Equal("200", await Status(node, old, "/state"));
        }

        await OnWorkstation(rotation.Step("Remove the old token"));
        await OnMembers(install);
        foreach (var node in _members)
        {
            await Until(async () => await Status(node, old, "/state") == "401", "the old token is rejected");
            Assert.Contains("NOAUTH", await Redis(node, old, "get color"), StringComparison.Ordinal);
            await AssertRoles(node);
        }

        Assert.Equal(processes, await NodeProcesses());
    }

    private async Task RenewCertificate()
    {
        var renewal = GuidePage.Section("security.md", "Renew a certificate");
        const string served = "openssl s_client -connect node-0:8080 2>/dev/null | openssl x509 -noout -serial";
        var (old, processes) = (await First.Run(served), await NodeProcesses());

        await OnWorkstation(WithAddresses(renewal.Step("Issue a new certificate")));
        await First.Run($"cp -r /mnt/credentials/node-0 .\n{renewal.Step("Replace the files")}");

        await Until(async () => await First.Run(served) != old, "the new certificate is served");
        Assert.Equal("red", await First.Run("failover get color"));
        Assert.Equal(processes, await NodeProcesses());
    }

    private Task<string[]> NodeProcesses() =>
        Task.WhenAll(_members.Select(machine => machine.Run("cat /run/failover.main")));

    /// <summary>The newest token with this name in the workstation's file.</summary>
    private Task<string> Token(string name) =>
        OnWorkstation($"grep '^{name} ' credentials/tokens | tail -n 1 | cut -d ' ' -f 3");

    /// <summary>The status code of a request from node-0 to a node.</summary>
    /// <returns>000 if there is no response: revoking a token aborts its requests in flight.</returns>
    private Task<string> Status(Machine node, string token, string path, string options = "") =>
        First.Run(
            $"curl -sS -o /dev/null -w '%{{http_code}}' --cacert /mnt/credentials/ca.crt {options} "
                + (token is "" ? "" : $"-H 'Authorization: Bearer {token}' ")
                + $"https://{node.Name}:8080{path} || true"
        );

    private Task<string> Redis(Machine node, string token, string command) =>
        First.Run(
            $"REDISCLI_AUTH={token} redis-cli -h {node.Name} -p 6380 --tls --cacert /mnt/credentials/ca.crt {command}"
        );
}
