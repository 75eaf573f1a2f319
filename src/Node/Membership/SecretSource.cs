using Failover.Node.Configuration;

namespace Failover.Node.Membership;

/// <summary>Where the formation's secret comes from: a setting, or a file that is read again when it has changed.</summary>
internal sealed class SecretSource : IDisposable
{
    private const int ShortestSecret = 16;
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);

    private readonly string? _file;
    private readonly Action<string> _complain;
    private readonly ITimer? _timer;
    private volatile Secrets _current;
    private string _text;

    /// <param name="complain">Told once why a changed file is not used.</param>
    /// <exception cref="SettingsException">The secret is too short, or the file cannot be read.</exception>
    public SecretSource(SettingsReader failover, TimeProvider time, Action<string> complain)
    {
        _complain = complain;
        _file = failover.Text("secret-file") is { Length: > 0 } file ? file : null;
        _text = failover.Text("secret");
        if (_file is not null && _text.Length > 0)
            throw new SettingsException("failover.secret and failover.secret-file are both set: one of them is enough");
        if (_file is not null)
            _text = Read(_file);
        _current = Check(_text);
        if (_file is not null)
            _timer = time.CreateTimer(_ => ReadAgain(), null, LookEvery, LookEvery);
    }

    /// <summary>Called when other secrets count.</summary>
    public Action? Changed { get; set; }

    public Secrets Current => _current;

    public void Dispose() => _timer?.Dispose();

    private static string Read(string file)
    {
        try
        {
            return File.ReadAllText(file);
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            throw new SettingsException($"failover.secret-file cannot be read: {failed.Message}");
        }
    }

    private Secrets Check(string text)
    {
        var name = _file is null ? "failover.secret" : $"failover.secret-file {_file}";
        if (text.AsSpan().ContainsAny('\uFFFD', '\0'))
            throw new SettingsException($"{name} is not UTF-8; save it as UTF-8, and random bytes in base64");
        foreach (var secret in text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))
        {
            if (secret.Length < ShortestSecret)
                throw new SettingsException(
                    $"{name} has a secret of {secret.Length} characters; it must have at least {ShortestSecret}"
                );
        }

        var secrets = Secrets.Parse(text);
        return _file is not null && secrets.IsEmpty ? throw new SettingsException($"{name} is empty") : secrets;
    }

    /// <summary>With unusable new ones the former secrets stay in force.</summary>
    private void ReadAgain()
    {
        try
        {
            var text = Read(_file!);
            if (text == _text)
                return;
            _text = text;
            _current = Check(text);
            Changed?.Invoke();
        }
        catch (SettingsException wrong)
        {
            if (_text == wrong.Message)
                return;
            _text = wrong.Message;
            _complain($"{wrong.Message}; the former secret goes on to count");
        }
    }
}

/// <summary>Other secrets count from now on.</summary>
internal sealed record SecretsRead
{
    public static readonly SecretsRead Instance = new();
}
