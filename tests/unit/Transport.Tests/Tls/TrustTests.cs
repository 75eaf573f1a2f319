using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Configuration;
using Failover.Messages;
using Failover.Node.Configuration;
using Microsoft.Extensions.Logging.Abstractions;

namespace Failover.Transport.Tests.Tls;

/// <summary>Which certificates a client accepts, and which ones a node starts with.</summary>
public sealed class TrustTests : IDisposable
{
    private const string ServerAuth = "1.3.6.1.5.5.7.3.1";
    private const string ClientAuth = "1.3.6.1.5.5.7.3.2";

    private readonly TestCertificates _root = new("root");
    private readonly TestCertificates _intermediate;

    public TrustTests() => _intermediate = new("intermediate", _root);

    public void Dispose()
    {
        _intermediate.Dispose();
        _root.Dispose();
    }

    [Theory]
    [InlineData("ca.crt")]
    [InlineData("tls.crt")]
    public void An_intermediate_CA_or_the_certificate_itself_is_a_trust_anchor(string anchor)
    {
        var secret = _intermediate.Secret();

        Assert.Null(Refusal($"{secret}/{anchor}", Leaf(secret)));
        Assert.Null(Refusal($"{secret}/{anchor}", Leaf(secret), _intermediate, _root));
    }

    [Theory]
    [InlineData("sibling")]
    [InlineData("intermediate")]
    public void Another_intermediate_of_the_same_root_is_not_trusted_even_with_the_same_name(string name)
    {
        using var other = new TestCertificates(name, _root);
        var leaf = Leaf(other.Secret());

        Assert.NotNull(Refusal(_intermediate.AuthorityFile, leaf));
        Assert.NotNull(Refusal(_intermediate.AuthorityFile, leaf, other, _intermediate, _root));
    }

    [Fact]
    public void Expiry_and_usage_are_checked_below_an_intermediate()
    {
        var anchor = _intermediate.AuthorityFile;

        Assert.StartsWith("its certificate expired", Refusal(anchor, Leaf(_intermediate.Secret(days: -1))));
        Assert.StartsWith(
            "its certificate cannot be used",
            Refusal(anchor, Leaf(_intermediate.Secret(usages: ClientAuth)))
        );
    }

    [Fact]
    public void A_trusted_node_certificate_cannot_issue_others()
    {
        var secret = _intermediate.Secret();
        using var node = X509Certificate2.CreateFromPemFile($"{secret}/tls.crt", $"{secret}/tls.key");
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var signer = X509SignatureGenerator.CreateForECDsa(node.GetECDsaPrivateKey()!);
        using var issued = new CertificateRequest("CN=other", key, HashAlgorithmName.SHA256).Create(
            node.SubjectName,
            signer,
            node.NotBefore,
            node.NotAfter,
            [1]
        );

        Assert.NotNull(Refusal($"{secret}/tls.crt", issued));
    }

    [Theory]
    [InlineData(ServerAuth, "clientAuth")]
    [InlineData(ClientAuth, "serverAuth")]
    public void A_node_does_not_start_without_a_usage_that_its_peers_require(string usage, string missing)
    {
        var refused = Assert.Throws<SettingsException>(() => Peer(_root.Secret(usages: usage), ""));

        Assert.Contains($"it lacks the extended key usage {missing}", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("require-mutual-authentication = off")]
    [InlineData("suppress-validation = on")]
    public void A_server_certificate_is_enough_when_peers_do_not_validate_clients(string setting) =>
        Assert.Null(Record.Exception(() => Peer(_root.Secret(usages: ServerAuth), setting)));

    private static PeerTls Peer(string path, string setting) =>
        new(
            ConfigurationFactory.ParseString($"certificate {{ path = \"{path}\", password = \"\" }}\n{setting}"),
            TimeProvider.System,
            NullLogger.Instance
        );

    private static X509Certificate2 Leaf(string secret) =>
        X509CertificateLoader.LoadCertificateFromFile($"{secret}/tls.crt");

    /// <param name="sent">The CAs whose certificates the server sends with its own.</param>
    private static string? Refusal(string anchor, X509Certificate2 leaf, params TestCertificates[] sent)
    {
        using var chain = new X509Chain { ChainPolicy = CertificateCheck.Policy() };
        chain.ChainPolicy.ApplicationPolicy.Add(new Oid(ServerAuth));
        foreach (var authority in sent)
            chain.ChainPolicy.ExtraStore.ImportFromPemFile(authority.AuthorityFile);
        chain.Build(leaf);
        return CertificateCheck.Of(anchor).Refusal(leaf, chain, SslPolicyErrors.RemoteCertificateChainErrors, null);
    }
}
