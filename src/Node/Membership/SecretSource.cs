using Failover.Node.Configuration;

namespace Failover.Node.Membership;

/// <summary>The formation's secret, from a setting or from a file that is reloaded when it changes.</summary>
internal sealed class SecretSource : IDisposable
{
    private const int MinSecretLength = 16;

    private readonly string? _path;
    private readonly WatchedFile? _file;
    private volatile Secrets _current;

    /// <param name="complain">Called once with the reason why a changed file is rejected.</param>
    /// <exception cref="SettingsException">The secret is too short, or the file cannot be read.</exception>
    public SecretSource(SettingsReader failover, TimeProvider time, Action<string> complain)
    {
        var (path, text) = (failover.Text("secret-file"), failover.Text("secret"));
        if (path.Length > 0 && text.Length > 0)
            throw new SettingsException("failover.secret and failover.secret-file are both set: set only one");
        _current = Check(text);
        if (path.Length == 0)
            return;
        _path = path;
        _file = new WatchedFile("failover.secret-file", path, time, Apply, complain);
    }

    /// <summary>Called when the secrets have changed.</summary>
    public Action? Changed { get; set; }

    public Secrets Current => _current;

    /// <inheritdoc cref="WatchedFile.Problem"/>
    public string? Problem => _file?.Problem;

    public void Dispose() => _file?.Dispose();

    private Secrets Check(string text)
    {
        var name = _path is null ? "failover.secret" : $"failover.secret-file {_path}";
        if (text.AsSpan().ContainsAny('\uFFFD', '\0'))
            throw new SettingsException($"{name} is not UTF-8; save it as UTF-8, and encode random bytes as base64");
        foreach (var secret in text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))
        {
            if (secret.Length < MinSecretLength)
                throw new SettingsException(
                    $"{name} has a secret of {secret.Length} characters; it must have at least {MinSecretLength}"
                );
        }

        var secrets = Secrets.Parse(text);
        return _path is not null && secrets.IsEmpty ? throw new SettingsException($"{name} is empty") : secrets;
    }

    private void Apply(string text)
    {
        _current = Check(text);
        Changed?.Invoke();
    }
}

/// <summary>The secrets have changed.</summary>
internal sealed record SecretsRead
{
    public static readonly SecretsRead Instance = new();
}
