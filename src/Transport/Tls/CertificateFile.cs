using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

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
    private volatile Loaded _current;

    /// <exception cref="SettingsException">There is no such certificate, or it cannot be used.</exception>
    public CertificateFile(CertificateSettings settings, TimeProvider time, ILogger log)
    {
        (_settings, _time, _log) = (settings, time, log);
        _checkedAt = time.GetTimestamp();
        try
        {
            _content = Read();
            _current = Load();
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

    /// <summary>The self-signed certificates in the file.</summary>
    public X509Certificate2Collection Authorities => Current().Authorities;

    private Loaded Current()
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
            _current = Load();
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

    private string[] Files =>
        Directory.Exists(_settings.Path) ? Directory.GetFiles(_settings.Path)
        : _settings.KeyPath.Length > 0 ? [_settings.Path, _settings.KeyPath]
        : [_settings.Path];

    /// <summary>Contents are compared, because a renewal may keep the timestamp or swap a symlink.</summary>
    private byte[] Read() => [.. Files.SelectMany(File.ReadAllBytes)];

    private Loaded Load()
    {
        if (!Directory.Exists(_settings.Path))
            return Load(_settings.Path);
        // Like Akka.NET, use the newest certificate in the directory.
        return Files.Select(Load).MaxBy(c => c.Shown.TargetCertificate.NotBefore)
            ?? throw new CryptographicException("the folder is empty");
    }

    private Loaded Load(string file)
    {
        var all = new X509Certificate2Collection();
        X509Certificate2? own;
        if (File.ReadAllText(file).Contains("-----BEGIN", StringComparison.Ordinal))
        {
            var key = _settings.KeyPath.Length > 0 ? _settings.KeyPath : null;
            own =
                _settings.Password.Length > 0
                    ? X509Certificate2.CreateFromEncryptedPemFile(file, _settings.Password, key)
                    : X509Certificate2.CreateFromPemFile(file, key);
            all.ImportFromPemFile(file);
        }
        else
        {
            all = X509CertificateLoader.LoadPkcs12CollectionFromFile(file, _settings.Password);
            own = all.FirstOrDefault(c => c.HasPrivateKey) ?? throw new CryptographicException("it has no private key");
        }

        return new Loaded(
            SslStreamCertificateContext.Create(own, all, offline: true),
            [.. all.Where(c => c.SubjectName.RawData.SequenceEqual(c.IssuerName.RawData))]
        );
    }

    private static bool IsUnusable(Exception error) =>
        error is CryptographicException or IOException or UnauthorizedAccessException or ArgumentException;

    [LoggerMessage(1, LogLevel.Information, "{Key}: the renewed certificate is used, valid until {Until:yyyy-MM-dd}")]
    private partial void LogRenewed(string key, DateTime until);

    [LoggerMessage(
        2,
        LogLevel.Error,
        "{Key}: {Path} has changed and cannot be used: {Reason} The former certificate stays"
    )]
    private partial void LogKept(string key, string path, string reason);

    [LoggerMessage(3, LogLevel.Error, "{Key}: the certificate has expired on {Until:yyyy-MM-dd HH:mm}")]
    private partial void LogExpired(string key, DateTime until);

    private sealed record Loaded(SslStreamCertificateContext Shown, X509Certificate2Collection Authorities);
}

/// <param name="Key">The setting that names the file, for messages.</param>
/// <param name="Path">PEM or PKCS #12; or a folder of such files, of which the newest certificate counts.</param>
/// <param name="KeyPath">The key in PEM; empty: it is in the same file.</param>
internal sealed record CertificateSettings(string Key, string Path, string KeyPath, string Password);
