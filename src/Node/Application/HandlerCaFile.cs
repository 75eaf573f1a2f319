using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Failover.Node.Application;

/// <summary>The PEM file with which handlers verify their own node's HTTP certificate.</summary>
/// <remarks>The node may not know its CA, so the file includes the certificate itself. Only one handler runs at a time.</remarks>
/// <param name="inherited">The node's own <c>FAILOVER_CA</c>, if any.</param>
internal sealed partial class HandlerCaFile(
    CertificateFile certificate,
    string dataDirectory,
    string? inherited,
    ILogger log
)
{
    private const string Name = "handler-ca.pem";

    private CertificateBundle? _described;
    private string? _path;

    /// <summary>Rewrites the file after a renewal.</summary>
    /// <returns>Its path; null if handlers already trust the certificate.</returns>
    public string? Refresh()
    {
        var bundle = certificate.Current();
        if (ReferenceEquals(bundle, _described))
            return _path;
        try
        {
            _path = IsTrusted(bundle.Shown) ? null : Write(bundle);
            _described = bundle;
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            // The handler runs anyway: demoting the application must not depend on a writable disk.
            LogNotWritten(log, Name, failed.Message);
        }

        return _path;
    }

    private bool IsTrusted(SslStreamCertificateContext shown)
    {
        using var chain = new X509Chain { ChainPolicy = CertificateCheck.Policy() };
        chain.ChainPolicy.ExtraStore.AddRange(shown.IntermediateCertificates.ToArray());
        var errors = chain.Build(shown.TargetCertificate)
            ? SslPolicyErrors.None
            : SslPolicyErrors.RemoteCertificateChainErrors;
        return CertificateCheck.Of(inherited).Refusal(shown.TargetCertificate, chain, errors, host: null) is null;
    }

    private string Write(CertificateBundle bundle)
    {
        X509Certificate2Collection anchors =
        [
            bundle.Shown.TargetCertificate,
            .. bundle.Shown.IntermediateCertificates,
            .. bundle.Authorities,
        ];
        if (!string.IsNullOrEmpty(inherited))
            anchors.ImportFromPemFile(inherited);
        var path = Path.GetFullPath(Path.Combine(dataDirectory, Name));
        File.WriteAllText($"{path}.new", anchors.ExportCertificatePems() + "\n");
        File.Move($"{path}.new", path, overwrite: true);
        return path;
    }

    [LoggerMessage(1, LogLevel.Error, "{File} cannot be written, so handlers may fail to reach this node: {Reason}")]
    private static partial void LogNotWritten(ILogger log, string file, string reason);
}
