using Failover.Core.Store;
using Failover.Core.Store.Hashes;
using Failover.Core.Store.Records;
using Failover.Simulation.Execution;

namespace Failover.Simulation.Checks;

/// <summary>A text or a hash in the reference model. A list is a text with commas.</summary>
internal sealed record ModelItem(string? Text, ImmutableDictionary<string, string>? Fields, long Version, long Deadline)
{
    public bool Matches(in Item item) =>
        item.Exists
        && (item.Version, item.Deadline) == (Version, Deadline)
        && (
            item.Value.Type == DataType.List ? string.Join(',', new RecordSequence(item.Value).All) == Text
            : Fields is null ? $"{item.Value.Bytes}" == Text
            : HashType.Count(item.Value) == Fields.Count
                && HashType.Fields(item.Value).All(f => Fields.GetValueOrDefault($"{f.Name}") == $"{f.Value}")
        );
}

/// <summary>The reference map after one entry. It executes requests itself, and never reads the product's effects.</summary>
/// <remarks>Expired keys are hidden and never deleted, so it does not matter when the product deletes them.</remarks>
internal sealed class ModelMap(ImmutableDictionary<string, ModelItem> items, long time, long version) : IScriptKeys
{
    public ImmutableDictionary<string, ModelItem> Items { get; private set; } = items;

    public long Time => time;

    /// <summary>The keys that this entry has changed.</summary>
    public List<string> Changed { get; } = [];

    public ModelMap Fork(long at, long nextVersion = 0) => new(Items, at, nextVersion);

    public ModelItem? Find(string key) =>
        Items.GetValueOrDefault(key) is { } item && (item.Deadline == 0 || item.Deadline >= time) ? item : null;

    /// <summary>Executes the script with the reply's nonce, and returns whether that gives the same reply.</summary>
    public bool Reproduces(Script script, string reply) =>
        (script.Consumes && reply == Script.Skipped)
        || script.Run(script.Fails ? Fork(time, version) : this, reply[..reply.IndexOf(' ')]) == reply;

    public (string? Text, long Version, long Deadline) Get(string key) =>
        Find(key) is { } item ? (item.Text, item.Version, item.Deadline) : default;

    public void Set(string key, string text, TimeSpan? ttl) =>
        Store(key, new(text, null, version, ttl is null ? Get(key).Deadline : After(ttl.Value)));

    public void Expire(string key, TimeSpan ttl)
    {
        if (Find(key) is { } item)
            Store(key, item with { Version = version, Deadline = After(ttl) });
    }

    public void Delete(string key)
    {
        if (Find(key) is not null)
            Store(key, null);
    }

    public void Copy(string key, string to)
    {
        if (Find(key) is { } item)
            Store(to, item with { Version = version });
    }

    public string? GetField(string key, string field) => Find(key)?.Fields?.GetValueOrDefault(field);

    public void SetField(string key, string field, string? text)
    {
        var before = Find(key)?.Fields ?? ImmutableDictionary<string, string>.Empty;
        var fields = text is null ? before.Remove(field) : before.SetItem(field, text);
        if (text is not null || before.ContainsKey(field))
            Store(key, fields.IsEmpty ? null : new(null, fields, version, Get(key).Deadline));
    }

    public string? Shift(string key, string? text)
    {
        var before = Get(key).Text?.Split(',') ?? [];
        string[] after = text is null ? [.. before.Skip(1)] : [.. before, text];
        if (after is [])
            Delete(key);
        else
            Set(key, string.Join(',', after), ttl: null);
        return before.FirstOrDefault();
    }

    public CommandResult Execute(Command command)
    {
        switch (command)
        {
            case Command.Put put:
                var before = VersionOf(put.Key);
                if ((put.IfVersion ?? before) != before)
                    return new CommandResult.VersionMismatch(before);
                Set($"{put.Key}", $"{put.Value}", put.Ttl);
                return new CommandResult.Stored(version, before == 0);
            case Command.Delete delete when VersionOf(delete.Key) == 0:
                return CommandResult.NotFound.Instance;
            case Command.Delete { IfVersion: { } needed } delete when needed != VersionOf(delete.Key):
                return new CommandResult.VersionMismatch(VersionOf(delete.Key));
            case Command.Delete delete:
                Delete($"{delete.Key}");
                return CommandResult.Deleted.Instance;
            case Command.Add add:
                var sum =
                    add.Amount
                    + long.Parse(Get($"{add.Key}").Text ?? "0", System.Globalization.CultureInfo.InvariantCulture);
                Set($"{add.Key}", $"{sum}", ttl: null);
                return new CommandResult.Added(sum);
            case Command.Update update:
                foreach (var (key, value) in update.Entries)
                    Set($"{key}", $"{value}", TimeSpan.Zero);
                return new CommandResult.Updated(version, update.Entries.Length);
            case Command.Transaction transaction:
                foreach (var (key, needed) in transaction.Expected)
                {
                    if (VersionOf(key) != needed)
                        return new CommandResult.VersionMismatch(VersionOf(key));
                }

                foreach (var (key, value, ttl) in transaction.Changes)
                {
                    if (value is null)
                        Delete($"{key}");
                    else
                        Set($"{key}", $"{value}", ttl);
                }

                return new CommandResult.Updated(version, transaction.Changes.Length);
            default:
                return CommandResult.None.Instance;
        }
    }

    private long VersionOf(Bytes key) => Get($"{key}").Version;

    private long After(TimeSpan ttl) => ttl == TimeSpan.Zero ? 0 : time + ttl.Ticks;

    private void Store(string key, ModelItem? item)
    {
        Items = item is null ? Items.Remove(key) : Items.SetItem(key, item);
        Changed.Add(key);
    }
}
