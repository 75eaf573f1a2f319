using System.Diagnostics;
using System.Globalization;

namespace Failover.Core.Store;

/// <summary>Executes the commands of HTTP, the actor client and <c>IReplicatedMap</c>.</summary>
internal static class MapCommands
{
    public static CommandResult Execute(Command command, Keyspace keys) =>
        command switch
        {
            Command.Put put => Put(put, keys),
            Command.Delete delete => Delete(delete, keys),
            Command.Add add => Add(add, keys),
            Command.Update update => Update(update, keys),
            Command.Transaction transaction => Transact(transaction, keys),
            Command.ListKeys list => new CommandResult.Reply(KeyPage.Read(list, keys).Encode()),
            Command.Import import => Import(import, keys),
            Command.Barrier => CommandResult.None.Instance,
            _ => throw new UnreachableException($"Unhandled command: {command}"),
        };

    private static CommandResult Put(Command.Put put, Keyspace keys)
    {
        var current = keys.Find(put.Key);
        if (put.IfVersion is { } expected && current.Version != expected)
            return new CommandResult.VersionMismatch(current.Version);
        Set(keys, put.Key, put.Value, put.Ttl);
        return new CommandResult.Stored(keys.Version, Created: !current.Exists);
    }

    private static CommandResult Delete(Command.Delete delete, Keyspace keys)
    {
        if (keys.Find(delete.Key) is not { Exists: true } current)
            return CommandResult.NotFound.Instance;
        if (delete.IfVersion is { } expected && current.Version != expected)
            return new CommandResult.VersionMismatch(current.Version);
        keys.Delete(delete.Key);
        return CommandResult.Deleted.Instance;
    }

    private static CommandResult Add(Command.Add add, Keyspace keys)
    {
        var value = keys.Find(add.Key).Value;
        // Redis clients store numbers as strings.
        var text =
            !value.Exists ? "0"u8
            : !value.IsLarge ? value.ToJson().Span.Trim((byte)'"')
            : [];
        if (!long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number))
            return CommandResult.NotAdded.Instance;
        var sum = (Int128)number + add.Amount;
        if (sum != (long)sum)
            return CommandResult.NotAdded.Instance;
        keys.Replace(add.Key, new Value(DataType.Json, sum.ToString(CultureInfo.InvariantCulture)));
        keys.Notify(KeyEvents.String, "incrby", add.Key);
        return new CommandResult.Added((long)sum);
    }

    private static CommandResult.Updated Update(Command.Update update, Keyspace keys)
    {
        foreach (var (key, value) in update.Entries)
            Set(keys, key, value, default);
        return new CommandResult.Updated(keys.Version, update.Entries.Length);
    }

    private static CommandResult Import(Command.Import import, Keyspace keys) =>
        ImportedItem.ReadAll(import.Items) switch
        {
            [{ Upload.Length: > 0 } part] => part.Stage(keys),
            var items => new CommandResult.Updated(keys.Version, items.Count(item => item.Restore(keys))),
        };

    private static CommandResult Transact(Command.Transaction transaction, Keyspace keys)
    {
        foreach (var (key, expected) in transaction.Expected)
        {
            if (MissingKeyWatches.IsToken(expected))
            {
                // Returning the token tells the caller that a retry cannot succeed.
                if (!keys.HasStayedMissing(key, expected))
                    return new CommandResult.VersionMismatch(expected);
            }
            else if (keys.Find(key).Version is var actual && actual != expected)
            {
                return new CommandResult.VersionMismatch(actual);
            }
        }

        foreach (var (key, value, ttl) in transaction.Changes)
        {
            if (value is { } json)
                Set(keys, key, json, ttl);
            else
                keys.Delete(key);
        }

        return new CommandResult.Updated(keys.Version, transaction.Changes.Length);
    }

    private static void Set(Keyspace keys, Bytes key, Bytes json, TimeSpan ttl)
    {
        var now = Mutant.ExpireEarly ? 0 : keys.Now;
        if (keys.Reclaim(key).Deadline != 0 && TimeToLive.KeepsTtl(ttl))
            keys.Replace(key, JsonValues.Parse(json));
        else
            keys.Set(key, JsonValues.Parse(json), StoredMap.DeadlineAfter(now, TimeToLive.Reset(ttl)));
        keys.Notify(KeyEvents.String, "set", key);
    }
}
