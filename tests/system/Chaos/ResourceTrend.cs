using System.Diagnostics;

namespace Failover.Chaos;

/// <summary>Compares what the nodes use together in the first and in the last third of a run.</summary>
internal sealed class ResourceTrend
{
    /// <summary>With fewer, the medians depend on the order of the faults.</summary>
    private const int MinSamplesPerThird = 48;
    private const double MaxGrowth = 1.25;

    private static readonly string[] Names = ["resident MiB", "file descriptors", "threads", "disk MiB"];

    private readonly List<long[]> _samples = [];

    /// <summary>Call it while all nodes run.</summary>
    public void Sample(LocalFormation formation)
    {
        var sum = new long[Names.Length];
        foreach (var node in formation.Nodes)
        {
            using var process = Process.GetProcessById(formation.ProcessOf(node.Name).Id);
            var files = new DirectoryInfo(Path.Combine(formation.Directory, node.Name)).EnumerateFiles(
                "*",
                SearchOption.AllDirectories
            );
            sum[0] += process.WorkingSet64 >> 20;
            sum[1] += process.HandleCount;
            sum[2] += process.Threads.Count;
            sum[3] += files.Sum(file => file.Exists ? file.Length : 0) >> 20;
        }

        _samples.Add(sum);
    }

    public void Check(Findings findings, TextWriter output)
    {
        var third = _samples.Count / 3;
        if (third == 0)
            return;
        foreach (var (index, name) in Names.Index())
        {
            long[][] thirds = [.. _samples.Select(sample => sample[index]).TakeLast(3 * third).Chunk(third)];
            var medians = Array.ConvertAll(thirds, values => values.Order().ElementAt(third / 2));
            output.WriteLine(
                $"{name} by thirds of the run: median {string.Join(", ", medians)}; peak {string.Join(", ", thirds.Select(values => values.Max()))}"
            );
            // A fill raises memory and disk use for the rest of its round, so only a rise of the peak as well is growth.
            if (
                third >= MinSamplesPerThird
                && medians[2] > medians[0] * MaxGrowth
                && thirds[2].Max() > thirds[0].Max() * MaxGrowth
            )
                findings.Add($"{name} grew from {medians[0]} to {medians[2]}");
        }
    }
}
