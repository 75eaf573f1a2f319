using System.Net.Security;
using System.Security.Cryptography;

namespace Failover.Transport.Tls;

/// <summary>
/// A certificate with its private key and chain, reloaded when the file changes. If the new file is unusable, the
/// previous certificate stays in use.
/// </summary>
/// <remarks>Thread-safe.</remarks>
internal sealed partial class CertificateFile
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(10);

    private readonly CertificateSettings _settings;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly Lock _reloading = new();
    private long _checkedAt;
    private byte[] _content;
    private volatile CertificateBundle _current;

    /// <exception cref="SettingsException">There is no such certificate, or it cannot be used.</exception>
    public CertificateFile(CertificateSettings settings, TimeProvider time, ILogger log)
    {
        (_settings, _time, _log) = (settings, time, log);
        _checkedAt = time.GetTimestamp();
        try
        {
            _content = Read();
            _current = CertificateBundle.Load(_settings);
        }
        catch (Exception unusable) when (IsUnusable(unusable))
        {
            throw new SettingsException($"{settings.Key} ({settings.Path}) cannot be used: {unusable.Message}");
        }

        if (_current.Shown.TargetCertificate.NotAfter is var until && until < time.GetLocalNow().DateTime)
            LogExpired(settings.Key, until);
    }

    /// <summary>The chain presented to peers.</summary>
    public SslStreamCertificateContext Shown => Current().Shown;

    public CertificateBundle Current()
    {
        // One thread reloads; the others do not wait.
        if (_time.GetElapsedTime(Volatile.Read(ref _checkedAt)) >= CheckInterval && _reloading.TryEnter())
        {
            try
            {
                Reload();
            }
            finally
            {
                _reloading.Exit();
            }
        }

        return _current;
    }

    private void Reload()
    {
        try
        {
            var content = Read();
            if (content.AsSpan().SequenceEqual(_content))
                return;
            _content = content;
            _current = CertificateBundle.Load(_settings);
            LogRenewed(_settings.Key, _current.Shown.TargetCertificate.NotAfter);
        }
        catch (Exception unusable) when (IsUnusable(unusable))
        {
            // A missing file is logged only once.
            if (unusable is not IOException || _content.Length > 0)
                LogKept(_settings.Key, _settings.Path, unusable.Message);
            if (unusable is IOException)
                _content = [];
        }
        finally
        {
            Volatile.Write(ref _checkedAt, _time.GetTimestamp());
        }
    }

    /// <summary>Contents are compared, because a renewal may keep the timestamp or swap a symlink.</summary>
    private byte[] Read() => [.. CertificateBundle.Files(_settings).SelectMany(File.ReadAllBytes)];

    private static bool IsUnusable(Exception error) =>
        error is CryptographicException or IOException or UnauthorizedAccessException or ArgumentException;

    [LoggerMessage(1, LogLevel.Information, "{Key}: loaded the renewed certificate, valid until {Until:yyyy-MM-dd}")]
    private partial void LogRenewed(string key, DateTime until);

    [LoggerMessage(
        2,
        LogLevel.Error,
        "{Key}: {Path} has changed and cannot be used: {Reason} The previous certificate remains in use"
    )]
    private partial void LogKept(string key, string path, string reason);

    [LoggerMessage(3, LogLevel.Error, "{Key}: the certificate expired on {Until:yyyy-MM-dd HH:mm}")]
    private partial void LogExpired(string key, DateTime until);
}

/// <param name="Key">The setting that names the file, for messages.</param>
/// <param name="Path">A PEM or PKCS #12 file, a directory of such files, or a mounted Kubernetes TLS Secret.</param>
/// <param name="KeyPath">The key in PEM; empty: it is in the same file.</param>
internal sealed record CertificateSettings(string Key, string Path, string KeyPath, string Password)
{
    /// <summary>The extended key usages without which the certificate is rejected.</summary>
    public IReadOnlyList<Oid> Usages { get; init; } = [];
}
