using System.Runtime.Versioning;
using System.Security.Cryptography.X509Certificates;

namespace Failover.Client.Tests.Commands;

public sealed class InitCommandTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    private string Root => Path.Combine(_directory.Path, "credentials");

    public void Dispose() => _directory.Dispose();

    [Fact]
    [UnsupportedOSPlatform("windows")]
    public async Task Each_node_gets_private_credentials_and_a_configuration_that_uses_them()
    {
        await Init("east=10.0.0.1", "west=fd00::2", "--host", "store.example.com");

        AssertCertified("east", "east", "10.0.0.1", "store.example.com");
        AssertCertified("west", "west", "fd00::2", "127.0.0.1");
        Assert.Equal("FAILOVER_NODE=west\nFAILOVER_ADDRESS=fd00::2\n", Read("west/environment"));
        Assert.Contains($"FAILOVER_TOKEN={Read("tokens").Split(' ', '\n')[2]}\n", Read("west/client.env"));
        Assert.Contains("""voters = ["east", "west"]""", Read("west/node.conf"));
        Assert.Contains("""["akka.ssl.tcp://failover@east:4053", "akka.ssl""", Read("west/node.conf"));
        Assert.Single(Files(), file => file.Value == Read("ca.key"));
        Assert.All(Files().Keys.Where(file => Path.GetExtension(file) != ".crt"), file =>
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file))
        );
    }

    [Theory]
    [InlineData("other=10.0.0.2")]
    [InlineData("--add", "other=10.0.0.2", "east=10.0.0.1")]
    public async Task Existing_credentials_are_never_overwritten(params string[] arguments)
    {
        await Init("east=10.0.0.1");
        var before = Files();

        var run = await CommandRun.OfAsync(["init", .. arguments], _directory.Path);

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("already exists", run.Error);
        Assert.Equal(before, Files());
    }

    [Fact]
    public async Task An_added_node_shares_the_credentials_and_a_renewed_certificate_keeps_its_names()
    {
        await Init("east=10.0.0.1", "--host", "store.example.com");
        var (secret, key) = (Read("east/tls/secret"), Read("east/tls/tls.key"));

        await Init("--add", "west=10.0.0.2");
        await Init("--renew", "east");

        AssertCertified("west", "10.0.0.2");
        AssertCertified("east", "10.0.0.1", "store.example.com");
        Assert.NotEqual(key, Read("east/tls/tls.key"));
        Assert.Equal((secret, Read("east/tokens")), (Read("west/tls/secret"), Read("west/tokens")));
    }

    [Theory]
    [InlineData("../east=10.0.0.1")]
    [InlineData("east=somewhere")]
    [InlineData("east", "east")]
    [InlineData("east", "--host", "a b")]
    [InlineData("east", "--add", "--renew")]
    public async Task Invalid_arguments_create_nothing(params string[] arguments)
    {
        var run = await CommandRun.OfAsync(["init", .. arguments], _directory.Path);

        Assert.Equal(2, run.ExitCode);
        Assert.Empty(Directory.GetFileSystemEntries(_directory.Path));
    }

    private async Task Init(params string[] arguments)
    {
        var run = await CommandRun.OfAsync(["init", .. arguments], _directory.Path);
        Assert.Equal((0, ""), (run.ExitCode, run.Error));
    }

    private void AssertCertified(string node, params string[] hosts)
    {
        using var certificate = X509Certificate2.CreateFromPem(
            Read($"{node}/tls/tls.crt"),
            Read($"{node}/tls/tls.key")
        );
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.CustomTrustStore.ImportFromPem(Read("ca.crt"));
        Assert.True(chain.Build(certificate));
        Assert.All(hosts, host => Assert.True(certificate.MatchesHostname(host), host));
    }

    private Dictionary<string, string> Files() =>
        Directory.GetFiles(Root, "*", SearchOption.AllDirectories).ToDictionary(file => file, File.ReadAllText);

    private string Read(string name) => File.ReadAllText(Path.Combine(Root, name));
}
