using System.Globalization;
using System.Text.RegularExpressions;

namespace Failover.Storage;

/// <summary>The names of the replicas' files in a data directory. <c>docs/internals/formats.md</c> lists them.</summary>
internal sealed partial record StoreLayout(string Root)
{
    private const string Prefix = "partition-";
    private const string RetiredExtension = ".format3";

    /// <summary>Holds the catalog, the shared log, and everything that this log continues.</summary>
    public string Store { get; } = Path.Combine(Root, "store");

    /// <summary>Whether a file in <see cref="Store"/> may be deleted if the catalog does not name it.</summary>
    public static bool IsDisposable(string path) => Path.GetExtension(path) == DiskExtensions.Unfinished || IsOwn(path);

    /// <summary>Lists the segments or snapshots in a directory, without other files such as an operator's copies.</summary>
    public static string[] Own(IDisk disk, string directory, string extension) =>
        Array.FindAll(disk.List(directory, extension), IsOwn);

    /// <summary>A replica's own directory, in format 1 or 3.</summary>
    public string Private(PartitionId partition) => Path.Combine(Root, $"{Prefix}{partition}");

    /// <summary>A replica's own directory until a snapshot replaces it.</summary>
    public string Retired(CatalogEntry entry) =>
        Path.Combine(Store, $"{Prefix}{entry.Partition}.{entry.Id.Value:N}{RetiredExtension}");

    public string Snapshot(CatalogEntry entry) =>
        Path.Combine(Store, $"{Prefix}{entry.Partition}.{entry.Snapshot:D10}{SnapshotFile.Extension}");

    /// <summary>The snapshot or directory that a replica's sections of the shared log continue, if any.</summary>
    public string[] BaseOf(CatalogEntry entry) =>
        entry.IsLegacy ? [Retired(entry)]
        : entry.Snapshot > 0 ? [Snapshot(entry)]
        : [];

    public IEnumerable<PartitionId> PrivatePartitions(IDisk disk)
    {
        foreach (var path in disk.List(Root))
        {
            var digits = path.AsSpan(path.LastIndexOf('-') + 1);
            if (int.TryParse(digits, CultureInfo.InvariantCulture, out var n) && path == Private(new PartitionId(n)))
                yield return new PartitionId(n);
        }
    }

    private static bool IsOwn(string path) => OwnName().IsMatch(Path.GetFileName(path));

    [GeneratedRegex(
        @"^([0-9]{20}\.(segment|snapshot)|partition-[0-9]+\.([0-9]{10,}\.snapshot|[0-9a-f]{32}\.format3))$"
    )]
    private static partial Regex OwnName();
}
