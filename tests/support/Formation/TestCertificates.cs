using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Failover.Formation;

/// <summary>An authority of one test, and files with certificates that it has issued.</summary>
public sealed class TestCertificates : IDisposable
{
    public const string Password = "sesame";

    private readonly TemporaryDirectory _folder = new();
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly X509Certificate2 _authority;

    /// <param name="issuer">Makes this one an intermediate CA.</param>
    public TestCertificates(string name = "the authority", TestCertificates? issuer = null)
    {
        var request = new CertificateRequest($"CN={name}", _key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        _authority = issuer?._authority is { } parent
            ? request.Create(parent, parent.NotBefore, parent.NotAfter, [1]).CopyWithPrivateKey(_key)
            : request.CreateSelfSigned(DateTimeOffset.UtcNow.AddYears(-2), DateTimeOffset.UtcNow.AddYears(2));
        AuthorityFile = Path.Combine(Folder, "ca.pem");
        File.WriteAllText(AuthorityFile, _authority.ExportCertificatePem());
    }

    public string Folder => _folder.Path;

    public string AuthorityFile { get; }

    /// <summary>PKCS #12, with the authority's certificate.</summary>
    /// <param name="days">For how long it is still valid.</param>
    public string Pkcs12(string host = "127.0.0.1", int days = 30)
    {
        using var own = Issue(host, days);
        var path = Path.Combine(Folder, $"{Guid.NewGuid():N}.pfx");
        File.WriteAllBytes(
            path,
            new X509Certificate2Collection { own, _authority }.Export(X509ContentType.Pkcs12, Password)!
        );
        return path;
    }

    /// <summary>Certificate and key in one PEM file.</summary>
    /// <param name="age">For how many days it has been valid.</param>
    public string Pem(string path, string host = "127.0.0.1", int age = 365)
    {
        using var own = Issue(host, 30, age);
        File.WriteAllText(
            path,
            $"{own.ExportCertificatePem()}\n{own.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem()}\n"
        );
        return path;
    }

    /// <summary>Mounts or renews a TLS Secret as the kubelet does: the files are links into a directory that is swapped.</summary>
    /// <param name="usages">The OIDs of the extended key usages.</param>
    public string Secret(string host = "127.0.0.1", int days = 30, params string[] usages)
    {
        using var own = Issue(host, days, usages: usages);
        var mount = Path.Combine(Folder, "secret");
        var version = Directory.CreateDirectory($"{mount}/..{Guid.NewGuid():N}").FullName;
        File.WriteAllText($"{version}/tls.crt", own.ExportCertificatePem());
        File.WriteAllText($"{version}/tls.key", own.GetECDsaPrivateKey()!.ExportECPrivateKeyPem());
        File.Copy(AuthorityFile, $"{version}/ca.crt");
        File.Delete($"{mount}/..data");
        Directory.CreateSymbolicLink($"{mount}/..data", version);
        foreach (var file in ((string[])["tls.crt", "tls.key", "ca.crt"]).Where(f => !File.Exists($"{mount}/{f}")))
            File.CreateSymbolicLink($"{mount}/{file}", $"..data/{file}");
        return mount;
    }

    public void Dispose()
    {
        _authority.Dispose();
        _key.Dispose();
        _folder.Dispose();
    }

    private X509Certificate2 Issue(string host, int days, int age = 365, params string[] usages)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={host}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        if (IPAddress.TryParse(host, out var address))
            names.AddIpAddress(address);
        else
            names.AddDnsName(host);
        request.CertificateExtensions.Add(names.Build());
        if (usages.Length > 0)
            request.CertificateExtensions.Add(
                new X509EnhancedKeyUsageExtension([.. usages.Select(usage => new Oid(usage))], false)
            );
        using var certificate = request.Create(
            _authority,
            DateTimeOffset.UtcNow.AddDays(-age),
            DateTimeOffset.UtcNow.AddDays(days),
            RandomNumberGenerator.GetBytes(8)
        );
        return certificate.CopyWithPrivateKey(key);
    }
}
