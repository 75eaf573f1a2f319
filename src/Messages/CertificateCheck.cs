using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Failover.Messages;

/// <summary>Validates a peer's certificate, and explains a rejection.</summary>
/// <remarks>Thread-safe. It makes no network requests, neither for revocation lists nor for missing certificates.</remarks>
/// <param name="authorities">The trust anchors: roots, intermediate CAs, or the expected certificates themselves.</param>
/// <param name="alone">Whether to ignore the system trust store.</param>
internal sealed class CertificateCheck(X509Certificate2Collection authorities, bool alone)
{
    /// <summary>The environment variable that names the CA file for verifying servers.</summary>
    public const string VariableName = "FAILOVER_CA";

    private const X509ChainStatusFlags UnknownIssuer =
        X509ChainStatusFlags.UntrustedRoot | X509ChainStatusFlags.PartialChain;

    /// <param name="file">A PEM file with the only certificates to trust. Null or empty: the system trust store.</param>
    /// <exception cref="IOException">The file cannot be read, or has no certificate.</exception>
    public static CertificateCheck Of(string? file)
    {
        var authorities = new X509Certificate2Collection();
        if (string.IsNullOrEmpty(file))
            return new CertificateCheck(authorities, alone: false);
        try
        {
            authorities.ImportFromPemFile(file);
        }
        catch (Exception unreadable) when (unreadable is CryptographicException or UnauthorizedAccessException)
        {
            throw new IOException(unreadable.Message, unreadable);
        }

        return authorities.Count > 0
            ? new CertificateCheck(authorities, alone: true)
            : throw new IOException($"{file} contains no PEM certificate");
    }

    /// <summary>TLS options for HTTP clients. A rejected certificate causes an <see cref="AuthenticationException"/>.</summary>
    public SslClientAuthenticationOptions ForClient() =>
        new()
        {
            CertificateChainPolicy = Policy(),
            RemoteCertificateValidationCallback = (connection, certificate, chain, errors) =>
                Refusal(certificate, chain, errors, ((SslStream)connection).TargetHostName) is { } refusal
                    ? throw new AuthenticationException(refusal)
                    : true,
        };

    public static X509ChainPolicy Policy() =>
        new() { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };

    /// <param name="errors">The result of .NET's validation against the system trust store.</param>
    /// <param name="host">The name that the certificate must have; null: any.</param>
    /// <returns>Null if the certificate is accepted.</returns>
    public string? Refusal(X509Certificate? shown, X509Chain? chain, SslPolicyErrors errors, string? host)
    {
        if (shown is not X509Certificate2 certificate || chain is null)
            return "it presented no certificate";
        using var own = new X509Chain { ChainPolicy = Policy() };
        var isTrusted = !alone && !errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors);
        if (!isTrusted && authorities.Count > 0)
        {
            own.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            own.ChainPolicy.CustomTrustStore.AddRange(authorities);
            own.ChainPolicy.ExtraStore.AddRange(authorities);
            foreach (var element in chain.ChainElements)
                own.ChainPolicy.ExtraStore.Add(element.Certificate);
            foreach (var purpose in chain.ChainPolicy.ApplicationPolicy)
                own.ChainPolicy.ApplicationPolicy.Add(purpose);
            isTrusted = own.Build(certificate) || ReachesAnchor(own);
            chain = own;
        }

        if (!isTrusted)
            return Explain(certificate, chain);
        return host is not null && errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch)
            ? $"its certificate is for {string.Join(", ", NamesOf(certificate))}, not for {host}"
            : null;
    }

    /// <summary>.NET trusts only self-signed roots. As in OpenSSL's partial chains, any anchor will do if the chain is valid up to it.</summary>
    private bool ReachesAnchor(X509Chain chain)
    {
        foreach (var element in chain.ChainElements)
        {
            var problems = Problems(element.ChainElementStatus);
            if (authorities.Any(anchor => anchor.RawDataMemory.Span.SequenceEqual(element.Certificate.RawData)))
                return (problems & ~UnknownIssuer) == 0;
            if (problems != 0)
                return false;
        }

        return false;
    }

    private static X509ChainStatusFlags Problems(X509ChainStatus[] statuses) =>
        statuses.Aggregate(X509ChainStatusFlags.NoError, (all, each) => all | each.Status);

    private static string Explain(X509Certificate2 certificate, X509Chain chain)
    {
        var problems = Problems(chain.ChainStatus);
        if (problems.HasFlag(X509ChainStatusFlags.NotTimeValid))
        {
            var now = TimeProvider.System.GetLocalNow().DateTime;
            var wrong = chain.ChainElements.Select(e => e.Certificate).FirstOrDefault(c => c.NotAfter < now);
            return wrong is null
                ? $"its certificate is not valid before {certificate.NotBefore:yyyy-MM-dd HH:mm}"
                : $"its certificate expired on {wrong.NotAfter:yyyy-MM-dd HH:mm}";
        }

        return (problems & UnknownIssuer) != 0 && !problems.HasFlag(X509ChainStatusFlags.NotValidForUsage)
            ? $"its certificate was issued by '{certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: true)}', which is not trusted"
            : $"its certificate cannot be used: {string.Join(' ', chain.ChainStatus.Select(s => s.StatusInformation))}";
    }

    private static IEnumerable<string> NamesOf(X509Certificate2 certificate)
    {
        var names = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().ToList();
        return names.Count == 0
            ? [certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: false)]
            : names.SelectMany(n => n.EnumerateDnsNames().Concat(n.EnumerateIPAddresses().Select(a => $"{a}")));
    }
}
