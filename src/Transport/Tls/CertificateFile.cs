using System.Globalization;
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
    private const string DamagedCa = "ca.crt is incomplete, or is not in PEM format";

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(10);

    /// <summary>Or a tenth of the validity period if that is less, so that short-lived certificates raise no alarm.</summary>
    private static readonly TimeSpan ExpiryNotice = TimeSpan.FromDays(14);

    private readonly CertificateSettings _settings;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly Lock _reloading = new();
    private long _checkedAt;
    private byte[] _content;
    private volatile CertificateBundle _current;

    /// <summary>A renewal that is not valid yet.</summary>
    private CertificateBundle? _early;
    private volatile string? _refusal;
    private volatile string? _defect;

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

        CheckCurrent();
    }

    /// <summary>For an alarm: the files were refused, the certificate in use or its CA expires, or its CAs are incomplete.</summary>
    public string? Problem
    {
        get
        {
            Current();
            return _refusal ?? _defect;
        }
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
                CheckCurrent();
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
            if (!content.AsSpan().SequenceEqual(_content))
            {
                (_content, _early) = (content, null);
                Adopt(CertificateBundle.Load(_settings));
            }
            else if (_early is { } early)
            {
                Adopt(early);
            }
        }
        catch (Exception unusable) when (IsUnusable(unusable))
        {
            Refuse(unusable.Message);
            if (unusable is IOException or UnauthorizedAccessException)
                _content = [];
        }
        finally
        {
            Volatile.Write(ref _checkedAt, _time.GetTimestamp());
        }
    }

    private void Adopt(CertificateBundle next)
    {
        var (now, certificate) = (_time.GetLocalNow().DateTime, next.Shown.TargetCertificate);
        if (next.HasDamagedCa && !_current.HasDamagedCa)
        {
            Refuse($"{DamagedCa}.");
        }
        else if (!next.IsValidAt(now) && _current.IsValidAt(now))
        {
            _early = now < certificate.NotBefore ? next : null;
            Refuse($"it is valid from {Utc(certificate.NotBefore)} to {Utc(certificate.NotAfter)}.");
        }
        else
        {
            (_current, _early, _refusal) = (next, null, null);
            LogRenewed(_settings.Key, certificate.NotAfter);
        }
    }

    private void Refuse(string reason)
    {
        var refusal =
            $"{_settings.Key}: {_settings.Path} has changed and cannot be used: {reason} The previous certificate remains in use";
        if (refusal != _refusal)
            LogProblem(LogLevel.Error, refusal);
        _refusal = refusal;
    }

    private void CheckCurrent()
    {
        var (own, now) = (_current.Shown.TargetCertificate, _time.GetLocalNow().DateTime);
        var ending = _current
            .Issuers.Prepend(own)
            .Where(c => c.NotAfter - now is var left && left < ExpiryNotice && left < (c.NotAfter - c.NotBefore) / 10)
            .MinBy(c => c.NotAfter);
        var hasExpired = ending?.NotAfter < now;
        var what =
            ending is null || ending == own
                ? "the certificate"
                : $"the certificate of the CA '{ending.GetNameInfo(X509NameType.SimpleName, forIssuer: false)}'";
        var expiry = ending is null
            ? null
            : $"{_settings.Key}: {what} {(hasExpired ? "expired" : "expires")} on {Utc(ending.NotAfter)}; renew it";
        // At start-up there is no previous file to keep, and the CAs that could be read may be enough.
        var damage = _current.HasDamagedCa ? $"{_settings.Key}: {DamagedCa}; replace it" : null;
        var defect = expiry ?? damage;
        if (defect is not null && defect != _defect)
            LogProblem(hasExpired ? LogLevel.Error : LogLevel.Warning, defect);
        _defect = defect;
    }

    private static string Utc(DateTime localTime) =>
        localTime.ToUniversalTime().ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);

    /// <summary>Contents are compared, because a renewal may keep the timestamp or swap a symlink.</summary>
    private byte[] Read() => [.. CertificateBundle.Files(_settings).SelectMany(File.ReadAllBytes)];

    private static bool IsUnusable(Exception error) =>
        error is CryptographicException or IOException or UnauthorizedAccessException or ArgumentException;

    [LoggerMessage(1, LogLevel.Information, "{Key}: loaded the renewed certificate, valid until {Until:yyyy-MM-dd}")]
    private partial void LogRenewed(string key, DateTime until);

    [LoggerMessage(EventId = 2, Message = "{Problem}")]
    private partial void LogProblem(LogLevel level, string problem);
}

/// <param name="Key">The setting that names the file, for messages.</param>
/// <param name="Path">A PEM or PKCS #12 file, a directory of such files, or a mounted Kubernetes TLS Secret.</param>
/// <param name="KeyPath">The key in PEM; empty: it is in the same file.</param>
internal sealed record CertificateSettings(string Key, string Path, string KeyPath, string Password)
{
    /// <summary>The extended key usages without which the certificate is rejected.</summary>
    public IReadOnlyList<Oid> Usages { get; init; } = [];

    /// <summary>Whether the files must include a CA, because peers are verified with it.</summary>
    public bool NeedsAuthority { get; init; }
}
