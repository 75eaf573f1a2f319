namespace Failover.Node.Configuration;

/// <summary>A file that a setting names, reloaded when it changes. If the new content is invalid, the previous one stays in effect.</summary>
internal sealed class WatchedFile : IDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private readonly string _setting;
    private readonly string _path;
    private readonly Action<string> _apply;
    private readonly Action<string> _complain;
    private readonly Lock _gate = new();
    private readonly ITimer _timer;
    private volatile string? _problem;
    private string? _applied;

    /// <param name="apply">Receives the content at once, and after each change. It throws <see cref="SettingsException"/> to refuse it.</param>
    /// <param name="complain">Called once with the reason why a change is rejected.</param>
    /// <exception cref="SettingsException">The file cannot be read, or is refused.</exception>
    public WatchedFile(string setting, string path, TimeProvider time, Action<string> apply, Action<string> complain)
    {
        (_setting, _path, _apply, _complain) = (setting, path, apply, complain);
        Load();
        _timer = time.CreateTimer(_ => Poll(), null, PollInterval, PollInterval);
    }

    /// <summary>Why the file's current content is not in use; null if it is.</summary>
    public string? Problem => _problem;

    public void Dispose() => _timer.Dispose();

    private void Load()
    {
        string text;
        try
        {
            text = File.ReadAllText(_path);
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            throw new SettingsException($"{_setting} cannot be read: {failed.Message}");
        }

        if (text != _applied)
            _apply(text);
        (_applied, _problem) = (text, null);
    }

    private void Poll()
    {
        lock (_gate)
        {
            try
            {
                Load();
            }
            catch (SettingsException wrong)
            {
                var problem = $"{wrong.Message}; its previous content remains in effect";
                if (problem != _problem)
                    _complain(problem);
                _problem = problem;
            }
        }
    }
}
