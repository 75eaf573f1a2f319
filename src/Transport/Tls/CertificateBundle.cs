using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Failover.Transport.Tls;

/// <summary>A certificate with its key and chain, and the CAs that came with it.</summary>
/// <param name="Authorities">The self-signed certificates in the file, or the contents of a Secret's <c>ca.crt</c>.</param>
/// <param name="Issuers">The CAs above the certificate, as far as its files have them.</param>
internal sealed record CertificateBundle(
    SslStreamCertificateContext Shown,
    X509Certificate2Collection Authorities,
    IReadOnlyList<X509Certificate2> Issuers
)
{
    private const string AnyUsage = "2.5.29.37.0";

    /// <summary>Whether <c>ca.crt</c> has content that is no whole certificate, as after an interrupted copy.</summary>
    public bool HasDamagedCa { get; private init; }

    public bool IsValidAt(DateTime localTime) =>
        Shown.TargetCertificate.NotBefore <= localTime && localTime <= Shown.TargetCertificate.NotAfter;

    /// <summary>Every file that <see cref="Load(CertificateSettings)"/> reads.</summary>
    public static IEnumerable<string> Files(CertificateSettings settings) =>
        Candidates(settings).SelectMany(files => new[] { files.Certificate, files.Key, files.Ca }).OfType<string>();

    /// <summary>Like Akka.NET, takes the newest certificate of a directory.</summary>
    /// <exception cref="CryptographicException">A file is malformed, or a required usage or CA is missing.</exception>
    public static CertificateBundle Load(CertificateSettings settings)
    {
        var bundle = Candidates(settings).Select(Named).MaxBy(each => each.Shown.TargetCertificate.NotBefore)
            ?? throw new CryptographicException("the folder is empty");
        if (settings.NeedsAuthority && bundle is { Authorities.Count: 0, HasDamagedCa: false })
            throw new CryptographicException(
                "it comes with no CA to verify other nodes, and the machine's trust store is not used for that. Add the CA's certificate to the file, or as ca.crt beside tls.crt."
            );
        return settings.Usages.FirstOrDefault(usage => !bundle.Allows(usage)) is { } missing
            ? throw new CryptographicException(
                $"it lacks the extended key usage {missing.FriendlyName}, so other nodes would reject it. Issue it with extendedKeyUsage=serverAuth,clientAuth (cert-manager: usages: [server auth, client auth])."
            )
            : bundle;

        CertificateBundle Named(FileSet files)
        {
            try
            {
                return Load(files, settings.Password);
            }
            catch (CryptographicException malformed) when (files.Certificate != settings.Path)
            {
                throw new CryptographicException($"{Path.GetFileName(files.Certificate)}: {malformed.Message}");
            }
        }
    }

    private static IEnumerable<FileSet> Candidates(CertificateSettings settings)
    {
        var (path, key) = (settings.Path, settings.KeyPath is "" ? null : settings.KeyPath);
        var isDirectory = Directory.Exists(path);
        if (key is null && (isDirectory || Path.GetFileName(path) == "tls.crt"))
        {
            var mount = isDirectory ? path : Path.GetDirectoryName(path)!;
            if (Existing(mount, "tls.crt") is { } certificate && Existing(mount, "tls.key") is { } ownKey)
                return [new(certificate, ownKey, Existing(mount, "ca.crt"))];
        }

        return (isDirectory ? Directory.GetFiles(path) : [path]).Select(file => new FileSet(file, key, null));

        static string? Existing(string directory, string name) =>
            Path.Combine(directory, name) is var file && File.Exists(file) ? file : null;
    }

    private static CertificateBundle Load(FileSet files, string password)
    {
        X509Certificate2Collection chain = [];
        X509Certificate2 own;
        if (File.ReadAllText(files.Certificate).Contains("-----BEGIN", StringComparison.Ordinal))
        {
            own =
                password.Length > 0
                    ? X509Certificate2.CreateFromEncryptedPemFile(files.Certificate, password, files.Key)
                    : X509Certificate2.CreateFromPemFile(files.Certificate, files.Key);
            chain.ImportFromPemFile(files.Certificate);
        }
        else
        {
            chain = X509CertificateLoader.LoadPkcs12CollectionFromFile(files.Certificate, password);
            own = chain.FirstOrDefault(c => c.HasPrivateKey)
                ?? throw new CryptographicException("it has no private key");
        }

        // Some issuers leave ca.crt empty.
        X509Certificate2Collection named = [];
        var ca = files.Ca is null ? "" : File.ReadAllText(files.Ca).Trim();
        named.ImportFromPem(ca);
        var shown = SslStreamCertificateContext.Create(own, [.. chain, .. named], offline: true);
        CertificateBundle bundle = new(
            shown,
            named.Count > 0 ? named : [.. chain.Where(c => c.SubjectName.RawData.SequenceEqual(c.IssuerName.RawData))],
            IssuersOf(own, [.. chain, .. named])
        );
        var begun = ca.AsSpan().Count("-----BEGIN CERTIFICATE-----");
        return bundle with { HasDamagedCa = ca is not "" && named.Count < Math.Max(1, begun) };
    }

    /// <summary>Of a CA that was renewed with the same key, the certificate that lasts longest counts.</summary>
    private static List<X509Certificate2> IssuersOf(X509Certificate2 certificate, X509Certificate2[] known)
    {
        List<X509Certificate2> chain = [certificate];
        while (
            known.Where(ca => HasIssued(ca, chain[^1])).MaxBy(ca => ca.NotAfter) is { } next && !chain.Contains(next)
        )
            chain.Add(next);
        return chain[1..];
    }

    private static bool HasIssued(X509Certificate2 ca, X509Certificate2 certificate)
    {
        var wanted = certificate
            .Extensions.OfType<X509AuthorityKeyIdentifierExtension>()
            .FirstOrDefault()
            ?.KeyIdentifier;
        var actual = ca
            .Extensions.OfType<X509SubjectKeyIdentifierExtension>()
            .FirstOrDefault()
            ?.SubjectKeyIdentifierBytes;
        return ca.SubjectName.RawData.SequenceEqual(certificate.IssuerName.RawData)
            && (wanted is null || actual is null || wanted.Value.Span.SequenceEqual(actual.Value.Span));
    }

    private bool Allows(Oid usage) =>
        Shown
            .TargetCertificate.Extensions.OfType<X509EnhancedKeyUsageExtension>()
            .All(listed =>
                listed.EnhancedKeyUsages.Cast<Oid>().Any(oid => oid.Value is AnyUsage || oid.Value == usage.Value)
            );

    private sealed record FileSet(string Certificate, string? Key, string? Ca);
}
