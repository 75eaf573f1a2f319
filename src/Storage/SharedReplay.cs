using Failover.Core.Memory;
using Failover.Storage.Disk;

namespace Failover.Storage;

/// <summary>Rebuilds all replicas of the shared log in one pass over it.</summary>
/// <remarks>
/// A snapshot is read only when the log reaches the replica's first later write. So memory holds what the node held at that point
/// of the log. All snapshots together can be much larger, because each partition may have had its peak at another time.
/// </remarks>
/// <param name="readBase">Reads what a replica's sections continue.</param>
internal sealed class SharedReplay(
    IEnumerable<CatalogEntry> entries,
    Func<CatalogEntry, MemoryAccount?, ReplicaReplay> readBase,
    LoadProgress? progress
)
{
    private readonly Dictionary<DataId, Replica> _replicas = entries.ToDictionary(
        entry => entry.Id,
        entry => new Replica(entry, progress?.Memory.OpenAccount())
    );

    public sealed class Replica(CatalogEntry entry, MemoryAccount? memory)
    {
        public CatalogEntry Entry => entry;
        public MemoryAccount? Memory => memory;
        public ReplicaReplay? Replay { get; set; }
        public StorageProblem? Damage { get; set; }

        /// <summary>The first and the last frame that have a section of it; null if none has.</summary>
        public (long First, long Last)? Frames { get; set; }
    }

    public void Read(LogSection section)
    {
        progress?.Advance(section.Records.Length);
        if (!_replicas.TryGetValue(section.Replica, out var replica) || section.Frame < replica.Entry.FirstFrame)
            return;

        // A copy, or a few entries of each replica would keep every segment in memory.
        Continue(replica, replay => replay.Read(section with { Records = section.Records.ToArray() }));
        replica.Frames = (replica.Frames?.First ?? section.Frame, section.Frame);
    }

    /// <returns>Each replica has either a replay or damage.</returns>
    public IEnumerable<Replica> Finish()
    {
        foreach (var replica in _replicas.Values)
            Continue(replica, _ => { });
        return _replicas.Values;
    }

    private void Continue(Replica replica, Action<ReplicaReplay> step)
    {
        if (replica.Damage is not null)
            return;
        try
        {
            step(replica.Replay ??= readBase(replica.Entry, replica.Memory));
        }
        catch (CorruptFileException damage)
        {
            (replica.Replay, replica.Damage) = (null, damage.Problem);
        }
    }
}
