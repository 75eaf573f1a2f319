using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Akka.Actor;
using Failover.Node.Redis;

namespace Failover.MultiNode;

/// <summary>The questions that nodes ask each other for their clients of Redis.</summary>
public sealed class RedisSpecs : MultiNodeSpec
{
    [Fact]
    public async Task A_node_that_has_had_no_client_answers_that_nobody_listens()
    {
        using var data = new TemporaryDirectory();
        var node = await SingleNode.Start("app1", data.Path, _ => { }, $"failover.redis.port = {FreePort.Take()}");
        await using var app = node.App;
        var (peerMessages, probe) = (node.System.ActorSelection($"/user/{PeerMessages.Name}"), CreateTestProbe());

        peerMessages.Tell("*1\r\n$8\r\nCHANNELS\r\n"u8.ToArray(), probe);

        Assert.Equal("*0\r\n", Encoding.ASCII.GetString(await probe.ExpectMsgAsync<byte[]>()));
        await app.StopAsync();
    }

    [Fact]
    public async Task A_blocking_pop_that_ran_on_a_worker_thread_does_not_hold_up_the_next_one()
    {
        var port = FreePort.Take();
        await using var formation = await TestFormation.StartAsync(
            new TestFormationOptions { DataNodes = 1, Settings = [$"failover.redis.port = {port}"] }
        );
        await formation.WaitForPrimaryAsync();
        using TcpClient worker = new("127.0.0.1", port),
            producer = new("127.0.0.1", port);
        using StreamReader popped = new(worker.GetStream()),
            told = new(producer.GetStream());
        await worker
            .GetStream()
            .WriteAsync("BLMPOP 0 1 q LEFT COUNT 5000\r\nRPUSH q last\r\nBLPOP q 0.001\r\nQUIT\r\n"u8.ToArray());
        await AwaitConditionAsync("the worker is blocked", IsBlocked);

        await producer
            .GetStream()
            .WriteAsync(Encoding.ASCII.GetBytes($"RPUSH q {string.Join(' ', Enumerable.Range(0, 5000))}\r\n"));

        Assert.EndsWith(
            "\r\nlast\r\n+OK\r\n",
            await popped.ReadToEndAsync().WaitAsync(Journal.Timeout),
            StringComparison.Ordinal
        );

        async Task<bool> IsBlocked()
        {
            await producer.GetStream().WriteAsync("INFO clients\r\n"u8.ToArray());
            var line = "";
            while (!line!.StartsWith("blocked_clients:", StringComparison.Ordinal))
                line = await told.ReadLineAsync();
            return line == "blocked_clients:1";
        }
    }

    [Theory]
    [InlineData("localhost")]
    [InlineData("127.0.0.1")]
    public async Task With_TLS_a_Sentinel_names_the_primary_as_its_certificate_does(string certified)
    {
        using var data = new TemporaryDirectory();
        using var certificates = new TestCertificates();
        var (redis, remoting) = (FreePort.Take(), FreePort.Take());
        await using var formation = await TestFormation.StartAsync(
            new TestFormationOptions
            {
                DataNodes = 1,
                Settings =
                [
                    $"failover.http.certificate.path = \"{certificates.Pem(data["node.pem"], certified)}\"",
                    $"failover.redis.port = {redis}",
                    "failover.redis.tls = on",
                    "akka.remote.dot-netty.tcp.public-hostname = localhost",
                    $"akka.remote.dot-netty.tcp.port = {remoting}",
                    $"akka.cluster.seed-nodes = [\"akka.tcp://failover@localhost:{remoting}\"]",
                ],
            }
        );
        await formation.WaitForPrimaryAsync();
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        policy.CustomTrustStore.ImportFromPemFile(certificates.AuthorityFile);
        using var client = new TcpClient("127.0.0.1", redis);
        await using var tls = new SslStream(client.GetStream());
        await tls.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions { TargetHost = certified, CertificateChainPolicy = policy }
        );

        await tls.WriteAsync("SENTINEL get-master-addr-by-name data\r\nQUIT\r\n"u8.ToArray());

        using var replies = new StreamReader(tls);
        Assert.StartsWith($"*2\r\n$9\r\n{certified}\r\n", await replies.ReadToEndAsync(), StringComparison.Ordinal);
    }
}
