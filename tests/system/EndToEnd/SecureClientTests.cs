using System.Diagnostics;
using Failover.Client;
using Failover.EndToEnd.Guide;
using Failover.Testing;
using StackExchange.Redis;

namespace Failover.EndToEnd;

/// <summary>Clients of a node that serves HTTP and the Redis protocol by TLS, with an authority that only they know.</summary>
[Trait("Tier", "Slow")]
[Trait("Suite", "Full")]
public sealed class SecureClientTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("certificates-");

    private string Authority => Path.Combine(_directory.FullName, "ca.crt");

    private string Secret => Path.Combine(_directory.FullName, "node-0");

    public void Dispose() => _directory.Delete(recursive: true);

    [InstalledFact("openssl", "/usr/bin/openssl")]
    public async Task The_command_and_clients_of_Redis_accept_the_authority_that_they_are_told()
    {
        await TlsGuide.Issue(_directory.FullName);
        await using var node = new LoneNode(
            settings:
            [
                $"failover.http.certificate.path={Secret}/tls.crt",
                $"failover.http.certificate.key-path={Secret}/tls.key",
                "failover.redis.tls=on",
            ]
        );
        var url = $"https://127.0.0.1:{node.Http}";
        using var http = new HttpClient(TlsGuide.Trusting(Authority));
        await LoneNode.Until(http, $"{url}/primary");

        (await CommandLine.Run("put", "color", "green", "--endpoint", url, "--ca", Authority)).Succeeded();
        var refused = await CommandLine.Run("get", "color", "--endpoint", url);
        var plain = await CommandLine.Run("get", "color", "--endpoint", $"http://127.0.0.1:{node.Http}");

        Assert.Contains("its address must start with https", plain.Error, StringComparison.Ordinal);
        Assert.Contains("issued by 'failover CA', which is not trusted", refused.Error, StringComparison.Ordinal);
        var options = ConfigurationOptions.Parse($"127.0.0.1:{node.Redis},ssl=true");
        options.TrustIssuer(Authority);
        await using var redis = await ConnectionMultiplexer.ConnectAsync(options);
        Assert.Equal("green", await redis.GetDatabase().StringGetAsync("color"));
        Assert.Contains($"\"http\":\"{url}\"", await http.GetStringAsync($"{url}/cluster"), StringComparison.Ordinal);
        var handler = TlsGuide.Trusting(Authority);
        using var client = new FailoverClient(new FailoverClientOptions { Nodes = [url], Handler = handler });
        Assert.Equal("green", (await client.GetAsync<string>("color"))!.Value);
        Assert.Equal(0, await node.End());
    }

    /// <summary>The node is given its own certificate alone, so it does not know the CA.</summary>
    [InstalledFact(RedisServers.Package, RedisServers.Program)]
    public async Task The_Redis_handler_and_the_command_in_a_handler_reach_their_node()
    {
        var folder = _directory.FullName;
        await TlsGuide.Issue(folder);
        var port = FreePort.Take();
        await TlsGuide.Shell(
            folder,
            $$"""
            openssl pkcs12 -export -in node-0/tls.crt -inkey node-0/tls.key -passout pass: -out node.pfx
            cp -r {{AppContext.BaseDirectory}}/deploy/handlers .
            echo 'port_of() { echo {{port}}; }' > handlers/redis/handler.conf
            echo '{{folder}}/handlers/redis/become-primary && if [ $FAILOVER_ACTION = promote ]; then {{CommandLine.Executable}} put promoted yes; fi' > promote
            """
        );
        using var redis = Process.Start(
            RedisServers.Program,
            $"--port {port} --bind 127.0.0.1 --dir {folder} --logfile redis.log --replicaof 127.0.0.1 1"
        );
        try
        {
            await using var node = new LoneNode(
                settings:
                [
                    $"failover.http.certificate.path={folder}/node.pfx",
                    "failover.http.auth-token=sesame",
                    $"failover.application.become-primary=[sh, \"{folder}/promote\"]",
                    $"failover.application.become-standby=[\"{folder}/handlers/redis/become-standby\"]",
                    "failover.application.repeat=1s",
                ]
            );
            using var http = new HttpClient(TlsGuide.Trusting(Authority));
            http.DefaultRequestHeaders.Authorization = new("Bearer", "sesame");

            await LoneNode.Until(http, $"https://127.0.0.1:{node.Http}/kv-store/v1/kv/promoted");

            Assert.StartsWith("master", await TlsGuide.Shell(folder, $"redis-cli -p {port} role"));
        }
        finally
        {
            redis.Kill();
            await redis.WaitForExitAsync();
        }
    }

    [InstalledFact("openssl", "/usr/bin/openssl")]
    public async Task A_gate_reports_why_it_cannot_reach_a_node_with_TLS()
    {
        await TlsGuide.Issue(_directory.FullName);
        await using var node = new LoneNode(settings: $"failover.http.certificate.path={Secret}");
        var url = $"https://127.0.0.1:{node.Http}";

        (await CommandLine.Run("gate", "--endpoint", url, "--ca", Authority)).Succeeded();

        await GateReports(url, "issued by 'failover CA', which is not trusted");
        await GateReports($"http://127.0.0.1:{node.Http}", "its address must start with https");
    }

    [InstalledFact("openssl", "/usr/bin/openssl")]
    public async Task A_node_whose_certificate_lacks_clientAuth_exits_with_the_reason()
    {
        await TlsGuide.Issue(_directory.FullName, usages: "serverAuth");

        await using var node = new LoneNode(
            "",
            "akka.remote.dot-netty.tcp.enable-ssl=on",
            $"akka.remote.dot-netty.tcp.ssl.certificate.path={Secret}"
        );

        Assert.Equal(2, await node.Exited());
        Assert.Matches(
            "(?m)^error: akka.remote.dot-netty.tcp.ssl.certificate.path .* lacks the extended key usage clientAuth",
            await File.ReadAllTextAsync(node.LogFile)
        );
    }

    private static async Task GateReports(string url, string reason)
    {
        using var gate = Process.Start(
            new ProcessStartInfo(CommandLine.Executable, ["gate", "--endpoint", url]) { RedirectStandardError = true }
        )!;
        try
        {
            string? line;
            do line = await gate.StandardError.ReadLineAsync().WaitAsync(MaxWait);
            while (line?.Contains(reason, StringComparison.Ordinal) is false);
            Assert.StartsWith("failover: waiting for 127.0.0.1:", line);
        }
        finally
        {
            gate.Kill();
            await gate.WaitForExitAsync();
        }
    }
}
