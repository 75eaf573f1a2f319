using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Failover.Client.Setup;

/// <summary>A certificate and its private key, in PEM.</summary>
internal sealed record KeyPair(string Certificate, string Key);

/// <summary>Creates a formation's CA, and issues its nodes' certificates.</summary>
internal static class CertificateAuthority
{
    private const string ServerAuth = "1.3.6.1.5.5.7.3.1";
    private const string ClientAuth = "1.3.6.1.5.5.7.3.2";

    /// <summary>The maximum that Apple's systems accept.</summary>
    private static readonly TimeSpan NodeValidity = TimeSpan.FromDays(825);
    private static readonly TimeSpan AuthorityValidity = TimeSpan.FromDays(3650);

    /// <summary>A node's clock may be behind the workstation's.</summary>
    private static readonly TimeSpan Backdating = TimeSpan.FromHours(1);

    public static KeyPair Create(DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = Request("failover CA", key, isAuthority: true);
        using var certificate = request.CreateSelfSigned(now - Backdating, now + AuthorityValidity);
        return Export(certificate, key);
    }

    /// <param name="hosts">The DNS names and IP addresses at which the node is reached.</param>
    /// <exception cref="CommandException">The CA has expired.</exception>
    public static KeyPair Issue(KeyPair authority, string node, IEnumerable<string> hosts, DateTimeOffset now)
    {
        using var issuer = X509Certificate2.CreateFromPem(authority.Certificate, authority.Key);
        if (issuer.NotAfter <= now)
            throw new CommandException($"the CA expired on {issuer.NotAfter:yyyy-MM-dd}");

        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = Request(node, key, isAuthority: false);
        request.CertificateExtensions.Add(AlternativeNames(hosts));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new(ServerAuth), new(ClientAuth)], false));
        request.CertificateExtensions.Add(
            X509AuthorityKeyIdentifierExtension.CreateFromCertificate(issuer, true, includeIssuerAndSerial: false)
        );
        var from = now - Backdating < issuer.NotBefore ? issuer.NotBefore : now - Backdating;
        var until = from + NodeValidity > issuer.NotAfter ? issuer.NotAfter : from + NodeValidity;
        using var certificate = request.Create(issuer, from, until, RandomNumberGenerator.GetBytes(16));
        return Export(certificate, key);
    }

    /// <summary>The DNS names and IP addresses in a PEM certificate.</summary>
    public static string[] HostsOf(string pem)
    {
        using var certificate = X509Certificate2.CreateFromPem(pem);
        return
        [
            .. certificate
                .Extensions.OfType<X509SubjectAlternativeNameExtension>()
                .SelectMany(names =>
                    names.EnumerateDnsNames().Concat(names.EnumerateIPAddresses().Select(a => $"{a}"))
                ),
        ];
    }

    private static CertificateRequest Request(string name, ECDsa key, bool isAuthority)
    {
        var subject = new X500DistinguishedNameBuilder();
        subject.AddCommonName(name);
        var request = new CertificateRequest(subject.Build(), key, HashAlgorithmName.SHA256);
        var usage = isAuthority ? X509KeyUsageFlags.KeyCertSign : X509KeyUsageFlags.DigitalSignature;
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isAuthority, false, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(usage, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        return request;
    }

    private static X509Extension AlternativeNames(IEnumerable<string> hosts)
    {
        var names = new SubjectAlternativeNameBuilder();
        foreach (var host in hosts.Distinct(StringComparer.OrdinalIgnoreCase))
        {
            if (IPAddress.TryParse(host, out var address))
                names.AddIpAddress(address);
            else
                names.AddDnsName(host);
        }

        return names.Build();
    }

    private static KeyPair Export(X509Certificate2 certificate, ECDsa key) =>
        new($"{certificate.ExportCertificatePem()}\n", $"{key.ExportPkcs8PrivateKeyPem()}\n");
}
