using System.Security.Cryptography;
using Failover.Redis.Commands;
using Failover.Redis.Execution;
using Failover.Redis.Keys;
using Failover.Redis.Routing;

namespace Failover.Redis.Server;

/// <summary>Commands on a whole database, which this node assembles from the partitions' replies.</summary>
/// <param name="flushed">Called for each flush that may have removed keys.</param>
internal sealed class KeyspaceCommands(
    IFormation formation,
    UnitRouter router,
    RedisLimits limits,
    Action<DatabaseSet, RedisClient> flushed
)
{
    /// <returns>Null for any other command.</returns>
    public async Task<Reply?> Run(string name, Bytes[] args, RedisClient client)
    {
        var database = client.Database;
        return name switch
        {
            "DBSIZE" => Reply.Integer(await formation.Count(await Scope(), database)),
            "KEYS" => await Keys(args[0], await Scope(), database, client.CallerFor(formation)),
            "SCAN" => await Scan(
                ScanOptions.ToCursor(args[0]),
                ScanOptions.Parse(args.AsSpan(1), hasType: true),
                await Scope(),
                database
            ),
            "RANDOMKEY" => await RandomKey(await Scope(), database),
            "FLUSHDB" => await Flush(KeyCommands.Flushed(args, database), client),
            "FLUSHALL" => await Flush(KeyCommands.Flushed(args, null), client),
            _ => null,
        };

        Task<int[]> Scope() => CommandScope.ToRead(formation, client);
    }

    private async Task<Reply> Keys(Bytes pattern, int[] own, int database, Caller caller)
    {
        if (!formation.HasLevel5)
            return Reply.Strings(await formation.Matching(own, database, new Glob(pattern), limits.ReplyBytes));
        var (unit, shares) = (new CommandUnit(UnitKind.Keys, database).EncodeFor(caller, pattern), new List<Reply>());
        var (count, bytes) = (0L, 0L);
        foreach (var partition in own)
        {
            var array = EncodedReplies.OrThrow((await router.Run(unit, partition, writes: false)).Body);
            if ((bytes += array.Length) > limits.ReplyBytes)
                throw Errors.TooManyKeys(limits.ReplyBytes);
            var header = array.Span.IndexOf((byte)'\r');
            count += new Bytes(array.Memory[1..header]).ToNumber();
            shares.Add(Reply.Encoded(new Bytes(array.Memory[(header + 2)..])));
        }

        return Reply.Several([Reply.Encoded($"*{count}\r\n"), .. shares]);
    }

    /// <param name="cursor">The partition in the upper half, and its own cursor in the lower.</param>
    private async Task<Reply> Scan(ulong cursor, ScanOptions options, int[] own, int database)
    {
        // A partition that was begun is finished, even if another node leads it by now.
        var partition = cursor == 0 ? (ulong)own.FirstOrDefault(int.MaxValue) : cursor >> 32;
        if (partition >= (ulong)formation.Partitions)
            return ScanOptions.End;
        var page = await formation.Page((int)partition, new(database, (uint)cursor, options.Count));
        var keys = Array.FindAll(page.Keys, key => options.Pattern.Matches(key.Span));
        if (options.Type is { } type)
        {
            var types = await Task.WhenAll(
                keys.Select(key =>
                    router.Scalar(new CommandUnit(UnitKind.Command, database).Encode("TYPE", key), (int)partition)
                )
            );
            keys = [.. keys.Where((_, i) => types[i] == new Bytes(type))];
        }

        return ScanOptions.Page(
            page.Next != 0
                ? (partition << 32) + page.Next
                : (ulong)Array.Find(own, next => next > (int)partition) << 32,
            Reply.Strings(keys)
        );
    }

    private async Task<Reply> RandomKey(int[] own, int database)
    {
        if (own is [])
            return Reply.Null;
        var first = RandomNumberGenerator.GetInt32(own.Length);
        // The first partition is asked twice: all its keys may precede the random cursor.
        for (var i = 0; i <= own.Length; i++)
        {
            var cursor = i == 0 ? (uint)RandomNumberGenerator.GetInt32(int.MaxValue) * 2 : 0;
            if ((await formation.Page(own[(first + i) % own.Length], new(database, cursor, 16))).Keys is [_, ..] keys)
                return Reply.Bulk(keys[RandomNumberGenerator.GetInt32(keys.Length)]);
        }

        return Reply.Null;
    }

    private async Task<Reply> Flush(DatabaseSet databases, RedisClient client)
    {
        var partitions = await CommandScope.ToFlush(formation, client);
        // First, because a flush that fails may have emptied some partitions.
        flushed(databases, client);
        if (formation.HasLevel5)
        {
            var unit = new CommandUnit(UnitKind.Flush).Encode(new Bytes(ArgumentParser.FromNumber(databases.Bits)));
            await router.OnEach(partitions, unit, writes: true);
        }
        else
        {
            await DeletePages(partitions, databases);
        }

        return Reply.Ok;
    }

    private async Task DeletePages(int[] partitions, DatabaseSet databases)
    {
        foreach (var database in databases.Numbers)
        {
            await foreach (var page in formation.Pages(partitions, database))
            {
                foreach (var keys in page.Chunk(1000))
                    await formation.Write(
                        new Command.Transaction(
                            [],
                            [.. keys.Select(key => new KeyChange(Databases.Qualify(database, key), null))]
                        )
                    );
            }
        }
    }
}
