using System.Text.Json;
using Failover.Core.Store;

namespace Failover.Chaos;

/// <summary>One HTTP client per node that writes new keys and never retries.</summary>
/// <remarks>No write may fail at a node that the fault spares, except in an outage, and no write may be acknowledged with an outdated epoch or version.</remarks>
internal sealed class WriterWorkload(IReadOnlyList<RunningNode> nodes, string[] victims, int partitions) : IWorkload
{
    private const int Writes = 20;

    private readonly Dictionary<string, SteadyWriter> _writers = nodes.ToDictionary(
        n => n.Name,
        n => new SteadyWriter(n.Http)
    );

    private readonly Dictionary<string, int> _excused = [];

    public int Acknowledged => _writers.Values.Sum(writer => writer.All.Count);

    private IEnumerable<string> Survivors => _writers.Keys.Except(victims);

    public Task Progress() => Task.WhenAll(_writers.Values.Select(writer => writer.More(Writes, Incident.Timeout)));

    public Task ProgressOfSurvivors(int writes = Writes) =>
        Task.WhenAll(Survivors.Select(node => _writers[node].More(writes, Incident.Timeout)));

    public async Task ExcuseFailuresDuring(Func<Task> outage)
    {
        var before = _writers.ToDictionary(each => each.Key, each => each.Value.Failures);
        await outage();
        foreach (var (node, writer) in _writers)
            _excused[node] = writer.Failures - before[node];
    }

    public Task Stop() => Task.WhenAll(_writers.Values.Select(writer => writer.Stop()));

    public Task Check(Incident incident, Findings findings)
    {
        findings.Add(
            from node in Survivors
            let failures = _writers[node].Failures - _excused.GetValueOrDefault(node)
            where failures > 0
            select $"{failures} writes through {node} failed, although it kept running"
        );
        var writes = _writers.Values.SelectMany(writer => writer.All);
        foreach (var partition in writes.GroupBy(write => HashSlot.PartitionOf(write.Key, partitions)))
        {
            foreach (
                var first in partition.GroupBy(write => write.Epoch).Select(epoch => epoch.MinBy(write => write.At))
            )
            {
                findings.Add(
                    from write in partition
                    where write.SentAt > first.At && (write.Epoch < first.Epoch || write.Version <= first.Version)
                    select $"{write.Key} was acknowledged in epoch {write.Epoch} with version {write.Version}, although it was sent after a reply of epoch {first.Epoch} with version {first.Version}"
                );
            }
        }

        return Task.CompletedTask;
    }

    public IEnumerable<string> MissingFrom(IReadOnlyDictionary<string, JsonElement> replica) =>
        _writers
            .Values.SelectMany(writer => writer.MissingFrom(replica))
            .Select(write => $"{write.Key} of epoch {write.Epoch} is missing");

    public async ValueTask DisposeAsync()
    {
        foreach (var writer in _writers.Values)
            await writer.DisposeAsync();
    }
}
