using System.Runtime.CompilerServices;

namespace Failover.Formation;

/// <summary>
/// Lists of what users rely on, in <c>tests/support/surface</c>: made from the running program, and kept there so that a review shows each change.
/// </summary>
public static class SurfaceList
{
    private const string Variable = "FAILOVER_SURFACE";

    /// <summary>Compares a list with what there is now.</summary>
    /// <remarks>With <c>FAILOVER_SURFACE=renew</c> in the environment, what is new is added to the list. Nothing is ever taken off it.</remarks>
    /// <exception cref="InvalidOperationException">Something is gone, or is not on the list yet; the message names it.</exception>
    public static void Check(string name, IEnumerable<string> now)
    {
        var file = Path.Combine(Folder(), name);
        string[] listed = File.Exists(file) ? File.ReadAllLines(file) : [];
        string[] current = [.. now.Distinct().Order(StringComparer.Ordinal)];
        if (listed.Except(current).ToArray() is [_, ..] gone)
            throw new InvalidOperationException(
                $"Users rely on what is gone or has changed. Bring it back, beside what replaces it:{Lines(gone)}\nIf nobody can miss it, delete its line in tests/support/surface/{name}, and say in CHANGELOG.md what replaces it."
            );
        if (current.Except(listed).ToArray() is not [_, ..] added)
            return;
        if (Environment.GetEnvironmentVariable(Variable) != "renew")
            throw new InvalidOperationException(
                $"tests/support/surface/{name} lacks what is new:{Lines(added)}\nFrom its release on it stays. Add it with: {Variable}=renew dotnet test --filter Surface"
            );
        File.WriteAllLines(file, current);
    }

    private static string Lines(string[] lines) => string.Concat(lines.Select(line => $"\n  {line}"));

    private static string Folder([CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "..", "surface"));
}
