using Failover.Formation;

namespace Failover.Bench.Failover;

/// <summary>The <c>failover</c> command of any commit.</summary>
/// <remarks>
/// Each is built once from the repository's own history, in a folder of its own below the user's cache: <c>~/.cache/failover.actors</c>,
/// which can be deleted at any time.
/// </remarks>
internal static class Release
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);

    /// <param name="commit">Or the path of a <c>failover.dll</c> that is already built.</param>
    /// <returns>The path of its assembly.</returns>
    /// <exception cref="InvalidOperationException">The commit is not to be had, or cannot be built; the message says why.</exception>
    public static async Task<string> Build(string commit)
    {
        if (File.Exists(commit))
            return Path.GetFullPath(commit);
        var here = AppContext.BaseDirectory;
        var root = await Git(here, "rev-parse", "--show-toplevel");
        if (root.ExitCode != 0)
            throw new InvalidOperationException(
                $"commit {commit} is built from the repository's history, and this is no clone of it: {root.Error.Trim()}"
            );
        var found = await Git(here, "rev-parse", "--verify", "--quiet", $"{commit}^{{commit}}");
        if (found.ExitCode != 0)
            throw new InvalidOperationException(
                $"commit {commit} is not in this clone; if that is a shallow one, `git fetch --unshallow` brings it"
            );
        var folder = Path.Combine(Cache, found.Output.Trim());
        var client = Path.Combine(folder, "src", "Client");
        var built = Path.Combine(folder, "built");
        if (!File.Exists(built))
        {
            Console.Error.WriteLine($"building {commit} in {folder}, once …");
            if (Directory.Exists(folder))
                Directory.Delete(folder, recursive: true);
            // With its history a release knows its version. Forced: the folder may have been deleted since.
            string[] add = ["worktree", "add", "--quiet", "--force", "--detach", folder, found.Output.Trim()];
            (await Git(here, add)).Succeeded();
            // No server stays behind, which would take a processor from the nodes.
            string[] options =
            [
                "-c",
                "Release",
                "-v",
                "quiet",
                "-nodeReuse:false",
                "-p:UseSharedCompilation=false",
                "-p:RunAnalyzers=false",
            ];
            (await CommandLine.Run("dotnet", ["build", client, .. options], Patience)).Succeeded();
            await File.WriteAllTextAsync(built, "");
        }

        return Directory
            .EnumerateFiles(Path.Combine(client, "bin", "Release"), "failover.dll", SearchOption.AllDirectories)
            .First();
    }

    /// <summary>Removes an option and its commit from the list.</summary>
    public static string? TakeCommit(List<string> options, string name)
    {
        if (options.IndexOf(name) is not (var at and >= 0))
            return null;
        if (at + 1 == options.Count)
            throw new InvalidOperationException($"{name} takes a commit");
        var value = options[at + 1];
        options.RemoveRange(at, 2);
        return value;
    }

    private static string Cache =>
        Path.Combine(
            Environment.GetEnvironmentVariable("XDG_CACHE_HOME") is { Length: > 0 } cache
                ? cache
                : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache"),
            "failover.actors"
        );

    private static Task<CommandResult> Git(string directory, params string[] arguments) =>
        CommandLine.Run("git", ["-C", directory, .. arguments], Patience);
}
