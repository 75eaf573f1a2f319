using System.Globalization;
using Failover.Core.Sites;

namespace Failover.Node.Sites;

/// <summary>
/// A witness in a directory that both sites can reach. Each record is a symbolic link named by its number, with the target
/// <c>TERM:SITE</c>. Creating a link is atomic, and only one concurrent attempt succeeds. <c>ls -l</c> shows the active site. The link
/// <c>NUMBER.holds</c>, created before its record, lists the leases as <c>NUMBER:MILLISECONDS</c>, and the link <c>id</c> identifies the
/// witness.
/// </summary>
/// <remarks>It depends on neither timestamps nor clocks. Any number of processes may use it.</remarks>
internal sealed class WitnessDirectory(string path)
{
    /// <summary>A listing may be stale for a minute. Its newest record must still exist, or a number would be reused.</summary>
    private const int RecordsKept = 1_000;

    /// <exception cref="IOException">The directory cannot be reached.</exception>
    public WitnessRecord Read()
    {
        var id = Identity();
        var newest = Numbers().DefaultIfEmpty().Max();
        return (newest == 0 ? WitnessRecord.None : Read(newest)) with { Witness = id };
    }

    /// <summary>Adds the record, unless its number is taken.</summary>
    /// <returns>The newest record, and whether it is this one.</returns>
    /// <exception cref="IOException">The directory cannot be reached; the record may have been added or not.</exception>
    public (WitnessRecord Newest, bool IsWritten) Write(WitnessRecord record)
    {
        if (record.Witness is { } meant && meant != Identity())
            return (Read(), false);
        if (!record.Leases.All.IsEmpty)
            TryLink(
                LeasesOf(record.Number),
                string.Join(
                    ',',
                    record.Leases.All.Select(h => $"{h.Number}:{(long)Math.Ceiling(h.Duration.TotalMilliseconds)}")
                )
            );
        if (!TryLink(NameOf(record.Number), $"{record.Term}:{record.Holder}"))
            return (Read(), false);

        var numbers = Numbers().ToArray();
        foreach (var old in numbers.Where(n => n <= record.Number - RecordsKept))
        {
            File.Delete(LeasesOf(old));
            File.Delete(NameOf(old));
        }

        // After a long absence, a node finds its next number free again, because that record has been deleted.
        return numbers.Any(n => n > record.Number)
            ? (Read(), false)
            : (record with { Leases = ReadLeases(record.Number) }, true);
    }

    /// <returns>False if the link exists already.</returns>
    private static bool TryLink(string name, string target)
    {
        try
        {
            File.CreateSymbolicLink(name, target);
            return true;
        }
        catch (IOException) when (new FileInfo(name).LinkTarget is not null)
        {
            return false;
        }
    }

    private Guid Identity()
    {
        var name = Path.Combine(path, "id");
        if (new FileInfo(name).LinkTarget is null)
            TryLink(name, $"{Guid.NewGuid()}");
        return Guid.TryParse(new FileInfo(name).LinkTarget, out var id)
            ? id
            : throw new IOException($"{name} is not a valid witness identity");
    }

    private SiteLeases ReadLeases(long record)
    {
        return new([.. (new FileInfo(LeasesOf(record)).LinkTarget?.Split(',') ?? []).Select(Parse)]);

        SiteLease Parse(string hold) =>
            hold.Split(':') is [var first, var second]
            && long.TryParse(first, CultureInfo.InvariantCulture, out var number)
            && uint.TryParse(second, CultureInfo.InvariantCulture, out var milliseconds)
                ? new SiteLease(number, TimeSpan.FromMilliseconds(milliseconds))
                : throw new IOException($"{LeasesOf(record)} is not a list of holds");
    }

    private string LeasesOf(long number) => $"{NameOf(number)}.holds";

    private WitnessRecord Read(long number) =>
        new FileInfo(NameOf(number)).LinkTarget?.Split(':', 2) is [var term, var holder]
        && long.TryParse(term, NumberStyles.None, CultureInfo.InvariantCulture, out var parsed)
            ? new WitnessRecord(number, parsed, holder) { Leases = ReadLeases(number) }
            : throw new IOException($"{NameOf(number)} is not a valid witness record");

    private IEnumerable<long> Numbers() =>
        Directory
            .EnumerateFileSystemEntries(path)
            .Select(e => long.TryParse(Path.GetFileName(e), CultureInfo.InvariantCulture, out var number) ? number : 0)
            .Where(number => number > 0);

    private string NameOf(long number) => Path.Combine(path, number.ToString(CultureInfo.InvariantCulture));
}
