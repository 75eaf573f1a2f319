using System.Diagnostics;
using Failover.Core.Replication;

namespace Failover.Node.Replication;

/// <summary>One change in a tail file.</summary>
/// <param name="Json">Null for a deletion or an increment.</param>
internal readonly record struct TailLine(
    Bytes Key,
    Bytes? Json,
    long Version,
    TimeSpan Ttl = default,
    long? Added = null,
    DataType? Type = null
)
{
    /// <summary>
    /// An edit cannot be imported, and a whole hash per edit could fill the disk. So a key's last change shows its final
    /// state, and earlier ones are listed only if they replace or delete the value.
    /// </summary>
    public static IEnumerable<TailLine> Of(DivergedTail tail)
    {
        foreach (var (key, value) in tail.Written)
            yield return new(
                key,
                value.Json,
                value.Version,
                value.Ttl,
                Type: tail.Final?.ItemOf(key) is { } item && item.Version == value.Version ? item.Value.Type : null
            );
        var remaining = tail
            .Entries.Select(e => e.Command)
            .OfType<Command.Effects>()
            .SelectMany(KeyEffects)
            .CountBy(e => e.Key)
            .ToDictionary();
        foreach (var entry in tail.Entries)
        {
            var version = entry.Position.Version;
            if (entry.Command is not Command.Effects executed)
            {
                foreach (var line in OfCommand(entry.Command, version))
                    yield return line;
                continue;
            }

            foreach (var effect in KeyEffects(executed))
            {
                if (--remaining[effect.Key] == 0)
                    yield return OfItem(effect.Key, tail.Final!.ItemOf(effect.Key), version, executed.Time);
                else if (effect.Kind is EffectKind.Set or EffectKind.Replace or EffectKind.Delete or EffectKind.Expire)
                    yield return OfItem(effect.Key, effect.Result(default, version), version, executed.Time);
            }
        }
    }

    private static IEnumerable<Effect> KeyEffects(Command.Effects executed) =>
        Effect.ReadAll(executed.Changes).Where(e => e.ChangesKey && !ReservedKeys.IsStaging(e.Key.Span));

    private static TailLine OfItem(Bytes key, Item item, long version, long time) =>
        item.Exists && item.ViewAt(time) is var view
            ? new(key, view.Json, version, view.Ttl, Type: item.Value.Type)
            : new(key, null, version);

    /// <summary>Before format 6 the log holds commands.</summary>
    private static IEnumerable<TailLine> OfCommand(Command command, long version) =>
        command switch
        {
            Command.Put put => [new(put.Key, put.Value, version, put.Ttl)],
            Command.Delete delete => [new(delete.Key, null, version)],
            Command.Add add => [new(add.Key, null, version, Added: add.Amount)],
            Command.Update update => update.Entries.Select(e => new TailLine(e.Key, e.Value, version)),
            Command.Transaction transaction => transaction.Changes.Select(c => new TailLine(
                c.Key,
                c.Value,
                version,
                c.Ttl
            )),
            Command.Barrier => [],
            _ => throw new UnreachableException($"Unhandled command: {command}"),
        };
}
