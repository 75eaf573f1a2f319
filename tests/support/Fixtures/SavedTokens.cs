using Microsoft.Extensions.Time.Testing;

namespace Failover.Fixtures;

/// <summary>A token file that begins with one token for each role, and the clock by which it is reloaded.</summary>
internal sealed class SavedTokens : IDisposable
{
    public const string Read = "read-0123456789abcdef";
    public const string Write = "write-0123456789abcdef";
    public const string Admin = "admin-0123456789abcdef";

    public SavedTokens() => Save($"grafana read {Read}\nshop write {Write}\nalice admin {Admin}\n");

    public string Path { get; } = System.IO.Path.GetTempFileName();

    public FakeTimeProvider Time { get; } = new();

    /// <summary>The change is in force when this returns.</summary>
    public void Save(string text)
    {
        File.WriteAllText(Path, text);
        Time.Advance(TimeSpan.FromSeconds(1));
    }

    public void Dispose() => File.Delete(Path);
}
