using Failover.Core.Execution;
using Failover.Core.Store;
using Failover.Core.Store.Hashes;
using Failover.Core.Store.Records;

namespace Failover.Simulation.Execution;

/// <summary>Runs <see cref="Script"/>s where production runs Redis commands. Its time slices end at random.</summary>
internal sealed class ScriptExecutor(SeededRandom random, bool isDetached = false) : IExecutor
{
    public bool IsTurnOver { get; private set; }

    public void BeginTurn() => IsTurnOver = false;

    public UnitOutcome Execute(ref PackedReader payload, bool isReadOnly, Keyspace keys, PackedBuffer replies)
    {
        var script = new Script(payload.ReadText().ToString());
        var start = keys.Save();
        var isSkipped = script.Consumes && keys.IsAbandoned;
        var reply = isSkipped ? Script.Skipped : script.Run(new Keys(keys), $"r{random.Below(int.MaxValue)}");
        var isTooSlow = script.IsSlow && !isDetached && !isSkipped;
        if (isTooSlow || script.Fails)
            keys.Rollback(start);
        if (isTooSlow)
            return UnitOutcome.TooSlow;

        replies.Add(new Bytes(reply + "\n").Span);
        IsTurnOver = random.Below(8) == 0;
        return UnitOutcome.Done;
    }

    private sealed class Keys(Keyspace keys) : IScriptKeys
    {
        public (string? Text, long Version, long Deadline) Get(string key) =>
            keys.Find(key) is { Exists: true } item
                ? (item.Value.Type == DataType.Hash ? null : $"{item.Value.Bytes}", item.Version, item.Deadline)
                : default;

        public void Set(string key, string text, TimeSpan? ttl)
        {
            if (ttl is null)
                keys.Replace(key, new Value(DataType.Json, text));
            else
                keys.Set(key, new Value(DataType.Json, text), StoredMap.DeadlineAfter(keys.Now, ttl.Value));
        }

        public void Expire(string key, TimeSpan ttl)
        {
            if (keys.Find(key) is { Exists: true } item)
                keys.SetDeadline(item, StoredMap.DeadlineAfter(keys.Now, ttl));
        }

        public void Delete(string key) => keys.Delete(key);

        public void Copy(string key, string to)
        {
            if (keys.Find(key) is { Exists: true } item)
                keys.Copy(item, to);
        }

        public string? GetField(string key, string field) =>
            HashType.Find(keys.Find(key).Value, field)?.Value.ToString();

        public string? Shift(string key, string? text)
        {
            var list = new RecordSequence(keys.Find(key).Value);
            var edit = new RecordEdit(list);
            if (text is null)
                edit.Remove(0, Math.Min(1, list.Count));
            else
                edit.Insert(list.Count, text);
            if (!edit.IsEmpty)
                keys.Edit(key, DataType.List, RecordType.Splice, edit.Encode());
            return list.Count > 0 ? $"{list[0]}" : null;
        }

        public void SetField(string key, string field, string? text)
        {
            if (text is not null)
                keys.Edit(key, DataType.Hash, HashType.Set, field, text);
            else if (GetField(key, field) is not null)
                keys.Edit(key, DataType.Hash, HashType.Remove, field);
        }
    }
}
