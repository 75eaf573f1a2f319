using Failover.Formation;

namespace Failover.Bench.Failover;

/// <summary>The <c>failover</c> command of any commit.</summary>
/// <remarks><c>build/old-release</c> builds each once from the repository's history, and caches it.</remarks>
internal static class Release
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10);

    /// <param name="commit">Or the path of a <c>failover</c> command that is already built.</param>
    /// <returns>The path of its executable.</returns>
    /// <exception cref="InvalidOperationException">The commit is not to be had, or cannot be built; the message says why.</exception>
    public static async Task<string> Build(string commit)
    {
        if (File.Exists(commit))
            return Path.GetFullPath(commit);
        var root = await CommandLine.Run(
            "git",
            ["-C", AppContext.BaseDirectory, "rev-parse", "--show-toplevel"],
            Timeout
        );
        if (root.ExitCode != 0)
            throw new InvalidOperationException(
                $"commit {commit} is built from the repository's history, and this is no clone of it: {root.Error.Trim()}"
            );
        // No build server stays behind, which would take a processor from the nodes.
        var built = await CommandLine.Run(
            Path.Combine(root.Output.Trim(), "build", "old-release"),
            [commit, "-nodeReuse:false", "-p:UseSharedCompilation=false"],
            Timeout
        );
        var client = Path.Combine(built.Succeeded().Output.Trim(), "src", "Client");
        return Directory
            .EnumerateFiles(Path.Combine(client, "bin", "Release"), "failover", SearchOption.AllDirectories)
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
}
