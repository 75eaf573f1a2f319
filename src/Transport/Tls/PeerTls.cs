using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Configuration;

namespace Failover.Transport.Tls;

/// <summary>Mutual TLS between nodes (<c>akka.remote.dot-netty.tcp.ssl</c>).</summary>
/// <remarks>
/// Any thread may use it. Any failure of the other side is an <see cref="IOException"/> with the reason.
/// The machine's trust store is never used: anyone can get a certificate from a public CA.
/// Sessions are never resumed: a ticket holds the client's certificate without its intermediates, so the server cannot validate it.
/// Both sides refuse, because the peer may run an older release.
/// </remarks>
internal sealed class PeerTls
{
    private const string PathKey = "akka.remote.dot-netty.tcp.ssl.certificate.path";

    private static readonly Oid ServerAuth = new("1.3.6.1.5.5.7.3.1", "serverAuth");
    private static readonly Oid ClientAuth = new("1.3.6.1.5.5.7.3.2", "clientAuth");

    private readonly CertificateFile _certificate;
    private readonly bool _isMutual;
    private readonly bool _checksHost;
    private readonly bool _acceptsAll;

    /// <exception cref="SettingsException">The certificate cannot be used.</exception>
    public PeerTls(Config ssl, TimeProvider time, ILogger log)
    {
        var path = ssl.GetString("certificate.path");
        if (string.IsNullOrEmpty(path))
            throw new SettingsException($"{PathKey} must be set, because enable-ssl is on");
        _isMutual = ssl.GetBoolean("require-mutual-authentication", true);
        _checksHost = ssl.GetBoolean("validate-certificate-hostname");
        _acceptsAll = ssl.GetBoolean("suppress-validation");
        var settings = new CertificateSettings(PathKey, path, KeyPath: "", ssl.GetString("certificate.password"))
        {
            NeedsAuthority = !_acceptsAll,
            Usages =
                _acceptsAll ? []
                : _isMutual ? [ServerAuth, ClientAuth]
                : [ServerAuth],
        };
        _certificate = new CertificateFile(settings, time, log);
    }

    public CertificateFile Certificate => _certificate;

    /// <summary>Performs the client handshake.</summary>
    public Task Dial(LoopSocket socket, string host, CancellationToken timeout) =>
        Secure(socket, _checksHost ? host : null, (stream, check) => stream.AuthenticateAsClientAsync(
                new SslClientAuthenticationOptions
                {
                    TargetHost = host,
                    ClientCertificateContext = _certificate.Shown,
                    AllowTlsResume = false,
                    CertificateChainPolicy = CertificateCheck.Policy(),
                    RemoteCertificateValidationCallback = check,
                },
                timeout
            ));

    /// <summary>Performs the server handshake.</summary>
    public Task Admit(LoopSocket socket, CancellationToken timeout) =>
        Secure(socket, host: null, (stream, check) => stream.AuthenticateAsServerAsync(
                new SslServerAuthenticationOptions
                {
                    ServerCertificateContext = _certificate.Shown,
                    ClientCertificateRequired = _isMutual,
                    AllowTlsResume = false,
                    CertificateChainPolicy = CertificateCheck.Policy(),
                    RemoteCertificateValidationCallback = _isMutual ? check : null,
                },
                timeout
            ));

    private async Task Secure(
        LoopSocket socket,
        string? host,
        Func<SslStream, RemoteCertificateValidationCallback, Task> authenticate
    )
    {
        string? refusal = null;
        try
        {
            await socket.Secure(stream => authenticate(stream, Accepts)).ConfigureAwait(false);
        }
        catch (Exception failed)
        {
            socket.Dispose();
            var reason = failed is OperationCanceledException ? "the TLS handshake timed out" : failed.Message;
            throw new IOException(refusal ?? reason, failed);
        }

        bool Accepts(object _, X509Certificate? shown, X509Chain? chain, SslPolicyErrors errors)
        {
            var own = _certificate.Current();
            if (!_acceptsAll)
                refusal = new CertificateCheck(own.Authorities, alone: true).Refusal(shown, chain, errors, host);
            return refusal is null;
        }
    }
}
