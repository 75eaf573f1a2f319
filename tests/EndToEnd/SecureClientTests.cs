using System.Diagnostics;
using System.Security.Cryptography.X509Certificates;
using Failover.Client;
using StackExchange.Redis;

namespace Failover.EndToEnd;

/// <summary>Clients of a node that serves HTTP and the Redis protocol by TLS, with an authority that only they know.</summary>
[Trait("Tier", "Slow")]
public sealed class SecureClientTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("certificates-");

    private string Authority => Path.Combine(_directory.FullName, "ca.pem");

    private string Certificate => Path.Combine(_directory.FullName, "node1.pem");

    public void Dispose() => _directory.Delete(recursive: true);

    [InstalledFact("openssl", "/usr/bin/openssl")]
    public async Task The_command_and_clients_of_Redis_accept_the_authority_that_they_are_told()
    {
        await Issue();
        await using var node = new LoneNode(
            settings:
            [
                $"failover.http.certificate.path={Certificate}",
                $"failover.http.certificate.key-path={_directory.FullName}/node1.key",
                "failover.redis.tls=on",
            ]
        );
        var url = $"https://127.0.0.1:{node.Http}";
        using var trusting = new HttpClientHandler { ServerCertificateCustomValidationCallback = (_, _, _, _) => true };
        using var http = new HttpClient(trusting);
        await LoneNode.Until(http, $"{url}/primary");

        (await CommandLine.Run("put", "color", "green", "--endpoint", url, "--ca", Authority)).Succeeded();
        var refused = await CommandLine.Run("get", "color", "--endpoint", url);
        var plain = await CommandLine.Run("get", "color", "--endpoint", $"http://127.0.0.1:{node.Http}");

        Assert.Contains("issued by 'failover CA', who is not trusted here", refused.Error, StringComparison.Ordinal);
        Assert.Contains("its address begins with https", plain.Error, StringComparison.Ordinal);
        var options = ConfigurationOptions.Parse($"127.0.0.1:{node.Redis},ssl=true");
        options.TrustIssuer(Authority);
        await using var redis = await ConnectionMultiplexer.ConnectAsync(options);
        Assert.Equal("green", await redis.GetDatabase().StringGetAsync("color"));
        Assert.Contains($"\"http\":\"{url}\"", await http.GetStringAsync($"{url}/cluster"), StringComparison.Ordinal);
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        policy.CustomTrustStore.ImportFromPemFile(Authority);
        var handler = new SocketsHttpHandler { SslOptions = { CertificateChainPolicy = policy } };
        using var client = new FailoverClient(new FailoverClientOptions { Nodes = [url], Handler = handler });
        Assert.Equal("green", (await client.GetAsync<string>("color"))!.Value);
        Assert.Equal(0, await node.End());
    }

    /// <summary>As docs/tls.md says.</summary>
    private async Task Issue()
    {
        const string script = """
            openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650 -subj "/CN=failover CA" \
                -addext "keyUsage=critical,keyCertSign" -keyout ca.key -out ca.pem &&
            openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=node1" -keyout node1.key -out node1.csr &&
            printf 'subjectAltName=IP:127.0.0.1\nextendedKeyUsage=serverAuth,clientAuth\n' > node1.ext &&
            openssl x509 -req -in node1.csr -CA ca.pem -CAkey ca.key -days 365 -extfile node1.ext -out node1.pem
            """;
        using var openssl = Process.Start(
            new ProcessStartInfo("/bin/sh", ["-c", script])
            {
                WorkingDirectory = _directory.FullName,
                RedirectStandardError = true,
            }
        )!;
        var said = await openssl.StandardError.ReadToEndAsync();
        await openssl.WaitForExitAsync();
        Assert.True(openssl.ExitCode == 0, said);
    }
}
