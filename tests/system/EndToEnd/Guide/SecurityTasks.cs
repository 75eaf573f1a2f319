namespace Failover.EndToEnd.Guide;

/// <summary>The tasks of docs/operate/security.md.</summary>
internal sealed class SecurityTasks(Datacenter datacenter)
{
    public async Task AssertSecured()
    {
        foreach (var machine in datacenter.Members)
            await datacenter.AssertRoles(machine);
        Assert.NotEqual(0, (await datacenter.First.Try("curl -fsS http://node-1:8080/liveness")).ExitCode);
        Assert.Equal(
            "",
            await datacenter.First.Run("find /etc/failover /mnt/credentials -type f -perm /077 ! -name '*.crt'")
        );
    }

    public async Task RotateToken()
    {
        var rotation = GuidePage.Section("security.md", "Rotate a token");
        var install = $"cp /mnt/credentials/tokens .\n{rotation.Step("Install the file")}";
        var (old, processes) = (await datacenter.Token("app"), await NodeProcesses());

        await datacenter.OnWorkstation(rotation.Step("Add the new token"));
        var current = await datacenter.Token("app");
        await datacenter.OnMembers(install);
        foreach (var node in datacenter.Members)
        {
            await Until(
                async () => await datacenter.Status(node, current, "/state") == "200",
                "the new token is accepted"
            );
            Assert.Equal("200", await datacenter.Status(node, old, "/state"));
        }

        await datacenter.OnWorkstation(rotation.Step("Remove the old token"));
        await datacenter.OnMembers(install);
        foreach (var node in datacenter.Members)
        {
            await Until(async () => await datacenter.Status(node, old, "/state") == "401", "the old token is rejected");
            Assert.Contains("NOAUTH", await datacenter.Redis(node, old, "get color"), StringComparison.Ordinal);
            await datacenter.AssertRoles(node);
        }

        Assert.Equal(processes, await NodeProcesses());
    }

    public async Task RenewCertificate()
    {
        var renewal = GuidePage.Section("security.md", "Renew a certificate");
        const string served = "openssl s_client -connect node-0:8080 2>/dev/null | openssl x509 -noout -serial";
        var (old, processes) = (await datacenter.First.Run(served), await NodeProcesses());

        await datacenter.OnWorkstation(datacenter.WithAddresses(renewal.Step("Issue a new certificate")));
        await datacenter.First.Run($"cp -r /mnt/credentials/node-0 .\n{renewal.Step("Replace the files")}");

        await Until(async () => await datacenter.First.Run(served) != old, "the new certificate is served");
        Assert.Equal("red", await datacenter.First.Run("failover get color"));
        Assert.Equal(processes, await NodeProcesses());
    }

    private Task<string[]> NodeProcesses() =>
        Task.WhenAll(datacenter.Members.Select(machine => machine.Run("cat /run/failover.main")));
}
