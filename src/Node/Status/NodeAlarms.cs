using Failover.Core.Voting;

namespace Failover.Node.Status;

/// <summary>Lasting conditions that a node publishes in its heartbeats, so that every node shows them.</summary>
internal static class NodeAlarms
{
    /// <summary>One line however many files there are, because every heartbeat carries it.</summary>
    public static ImmutableArray<string> OfTailFiles(IReadOnlyList<string> files)
    {
        if (files is [])
            return [];
        var (place, them) = files is [var one]
            ? (one, "the file")
            : ($"{files.Count} files in {Path.GetDirectoryName(files[0])}", "the files");
        return
        [
            $"writes that may have been acknowledged are missing from the store and kept in {place}; re-apply those you need, then remove {them}",
        ];
    }

    /// <param name="report">The last one counts even if the node is down: its files are still there.</param>
    public static ImmutableArray<string> Of(NodeReport? report) =>
        report is null ? [] : [.. report.Alarms.Select(alarm => $"{report.Node}: {alarm}"), .. report.Warnings];
}
