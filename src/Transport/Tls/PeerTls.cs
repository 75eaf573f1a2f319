using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Akka.Configuration;

namespace Failover.Transport.Tls;

/// <summary>Mutual TLS between nodes (<c>akka.remote.dot-netty.tcp.ssl</c>).</summary>
/// <remarks>
/// Any thread may use it. Any failure of the other side is an <see cref="IOException"/> with the reason.
/// Sessions are never resumed: a ticket holds the client's certificate without its intermediates, so the server cannot validate it.
/// Both sides refuse, because the peer may run an older release.
/// </remarks>
internal sealed class PeerTls
{
    private const string PathKey = "akka.remote.dot-netty.tcp.ssl.certificate.path";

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
        _certificate = new CertificateFile(
            new CertificateSettings(PathKey, path, KeyPath: "", ssl.GetString("certificate.password")),
            time,
            log
        );
        _isMutual = ssl.GetBoolean("require-mutual-authentication", true);
        _checksHost = ssl.GetBoolean("validate-certificate-hostname");
        _acceptsAll = ssl.GetBoolean("suppress-validation");
    }

    /// <summary>Performs the client handshake.</summary>
    public Task<Stream> Dial(Socket socket, string host, CancellationToken timeout) =>
        Secure(
            socket,
            _checksHost ? host : null,
            (stream, check) =>
                stream.AuthenticateAsClientAsync(
                    new SslClientAuthenticationOptions
                    {
                        TargetHost = host,
                        ClientCertificateContext = _certificate.Shown,
                        AllowTlsResume = false,
                        CertificateChainPolicy = CertificateCheck.Policy(),
                        RemoteCertificateValidationCallback = check,
                    },
                    timeout
                )
        );

    /// <summary>Performs the server handshake.</summary>
    public Task<Stream> Admit(Socket socket, CancellationToken timeout) =>
        Secure(
            socket,
            host: null,
            (stream, check) =>
                stream.AuthenticateAsServerAsync(
                    new SslServerAuthenticationOptions
                    {
                        ServerCertificateContext = _certificate.Shown,
                        ClientCertificateRequired = _isMutual,
                        AllowTlsResume = false,
                        CertificateChainPolicy = CertificateCheck.Policy(),
                        RemoteCertificateValidationCallback = _isMutual ? check : null,
                    },
                    timeout
                )
        );

    private async Task<Stream> Secure(
        Socket socket,
        string? host,
        Func<SslStream, RemoteCertificateValidationCallback, Task> authenticate
    )
    {
        string? refusal = null;
        socket.Blocking = true; // NetworkStream requires it, even for async I/O.
        var stream = new SslStream(new NetworkStream(socket, ownsSocket: true));
        try
        {
            await authenticate(stream, Accepts).ConfigureAwait(false);
            return stream;
        }
        catch (Exception failed)
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            var reason = failed is OperationCanceledException ? "it does not answer in TLS" : failed.Message;
            throw new IOException(refusal ?? reason, failed);
        }

        bool Accepts(object _, X509Certificate? shown, X509Chain? chain, SslPolicyErrors errors)
        {
            if (!_acceptsAll)
                refusal = new CertificateCheck(_certificate.Authorities, alone: false).Refusal(
                    shown,
                    chain,
                    errors,
                    host
                );
            return refusal is null;
        }
    }
}
