using System.Text.RegularExpressions;

namespace Failover.Client.Local;

/// <summary>
/// Recognizes a local formation's files by name. <c>--dir</c> may name a directory that has a <c>logs</c> or
/// an <c>app1</c> of its own, so a directory's name does not prove that its contents belong to the formation.
/// </summary>
internal static partial class FormationFiles
{
    /// <summary>Deletes the stopped nodes' own and shared files, and any directories left empty.</summary>
    public static void Delete(LocalFormation formation, IReadOnlyList<LocalNode> nodes)
    {
        foreach (var log in nodes.Select(formation.LogOf).Where(IsNodeLog))
            File.Delete(log);
        foreach (var data in nodes.Select(formation.DataOf).Where(HasBeenOpened))
            DeleteEntries(data, entry => NodeEntry().IsMatch(entry.Name));
        DeleteEntries(Path.Combine(formation.Directory, "logs"), entry => PipelineEntry().IsMatch(entry.Name));
        DeleteEntries(Path.Combine(formation.Directory, "garnet"), entry =>
            entry.Name == "handlers" || nodes.Any(node => entry.Name == node.Name || entry.Name == $"{node.Name}.log")
        );
        DeleteEntries(Path.Combine(formation.Directory, LocalFormation.Witness), entry =>
            entry.LinkTarget is not null && WitnessEntry().IsMatch(entry.Name)
        );
    }

    private static bool IsNodeLog(string file) =>
        File.Exists(file)
        && File.ReadLines(file).FirstOrDefault()?.StartsWith(NodeProcess.Beginning, StringComparison.Ordinal) != false;

    /// <summary>A node creates these two files before any data.</summary>
    private static bool HasBeenOpened(string data) =>
        File.Exists(Path.Combine(data, "lock")) || File.Exists(Path.Combine(data, "node"));

    private static void DeleteEntries(string path, Func<FileSystemInfo, bool> isOwned)
    {
        var directory = new DirectoryInfo(path);
        if (!directory.Exists)
            return;
        var entries = directory.GetFileSystemInfos();
        // The lock goes last, so that an interrupted deletion can be repeated.
        var owned = entries.Where(isOwned).OrderBy(entry => entry.Name == "lock").ToArray();
        foreach (var entry in owned)
        {
            if (entry is DirectoryInfo nested)
                nested.Delete(recursive: true);
            else
                entry.Delete();
        }

        if (owned.Length > 0 && owned.Length == entries.Length && directory.LinkTarget is null)
            directory.Delete();
    }

    [GeneratedRegex(
        """
            ^( lock | pid | stopped | authenticated | node | acceptor | formation | peers | recovery | store | partition-\d+ | tails
             | incoming-\d+ | (outgoing|export|watch|upload)-[0-9a-f]{32} | handler-ca\.pem | lost-events\.ndjson )
            ( \.tmp | \.new | \.damaged-\d+ )*$
            """,
        RegexOptions.IgnorePatternWhitespace
    )]
    private static partial Regex NodeEntry();

    [GeneratedRegex(@"^(logs\.db(-wal|-shm|-journal|-writer|-nodes)?|inbox|set-aside)$")]
    private static partial Regex PipelineEntry();

    [GeneratedRegex(@"^(id|\d+(\.holds)?)$")]
    private static partial Regex WitnessEntry();
}
