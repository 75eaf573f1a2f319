using Failover.Core;
using Failover.Core.Replication;
using Failover.Core.Store.Hashes;
using FsCheck;
using FsCheck.Fluent;

namespace Failover.Redis.Tests.Codecs;

internal static class Generators
{
    public static readonly Gen<bool> Flags = Gen.Elements(false, true);

    public static readonly Gen<long> Numbers = Gen.OneOf(
        Integers(64),
        Gen.Choose(0, 300).Select(number => (long)number),
        Gen.Elements(-1, long.MinValue, long.MaxValue)
    );
    public static readonly Gen<Bytes> Blobs = Gen.OneOf(ByteArrays(3), ByteArrays(300))
        .Select(bytes => new Bytes(bytes));

    public static readonly Gen<CommandResult> Results =
        from number in Numbers
        from count in Integers(32).Select(n => (int)n)
        from bytes in Blobs
        from result in Gen.Elements<CommandResult>(
            new CommandResult.Reply(bytes),
            new CommandResult.Stored(number, count > 0),
            new CommandResult.Updated(number, count),
            new CommandResult.Added(number),
            new CommandResult.VersionMismatch(number),
            CommandResult.None.Instance,
            CommandResult.Deleted.Instance,
            CommandResult.NotFound.Instance,
            CommandResult.NotAdded.Instance,
            CommandResult.SessionExpired.Instance,
            CommandResult.RequestReused.Instance
        )
        select result;

    /// <summary>Any sequence of these can be applied: strings and hashes have separate keys.</summary>
    public static readonly Gen<Effect> Effects =
        from key in Gen.Elements("a", "b", "db3:a")
        from number in Drawn(random => random.NextInt64())
        from bytes in Blobs
        from names in Blobs.Arrays(1, 12)
        from effect in Gen.Elements(
            new Effect(EffectKind.Set, key, number, bytes, DataType.String.Tag),
            new(EffectKind.Replace, key, Operand: $"{number}", Type: DataType.Json.Tag),
            new(
                EffectKind.Edit,
                $"{key}#",
                HashType.Set,
                Type: DataType.Hash.Tag,
                Arguments: [.. names.SelectMany(name => new[] { name, bytes })]
            ),
            new(EffectKind.Edit, $"{key}#", HashType.Remove, Type: DataType.Hash.Tag, Arguments: names),
            new(EffectKind.Deadline, $"{key}#", number),
            new(EffectKind.Copy, bytes, Operand: $"{key}#"),
            new(EffectKind.Delete, key),
            new(EffectKind.Expire, $"{key}#"),
            new(EffectKind.AddScript, key, Operand: bytes),
            new(EffectKind.ClearScripts),
            new(EffectKind.WallOffset, Number: -number),
            new(EffectKind.Version, Number: number),
            new(EffectKind.Time, Number: number)
        )
        select effect;

    public static readonly Gen<Position> Positions =
        from epoch in Numbers
        from sequence in Numbers
        select new Position(new Epoch(epoch), sequence);

    private static readonly Gen<Command.Effects> Executions =
        from time in Numbers
        from changes in Blobs
        from result in Results
        from fingerprint in Integers(32)
        from continues in Numbers.Select(number => (long?)number).OrDefault()
        select new Command.Effects(time, changes, result, (uint)fingerprint, continues);

    private static readonly Gen<SessionStamp?> Sessions =
        from client in Blobs
        from request in Numbers
        from completed in Numbers
        from since in Positions.Select(position => (Position?)position).OrDefault()
        select (SessionStamp?)new SessionStamp(client, request, completed, since);

    public static readonly Gen<(Position Position, Command.Effects Command, SessionStamp? Session)> Entries =
        from position in Positions
        from command in Executions
        from session in Sessions.OrDefault()
        select (position, command, session);

    /// <summary>Checks the same cases in every run. A failure prints its case.</summary>
    public static void ForAll<T>(this Gen<T> cases, Action<T> property, int count = 300) =>
        Prop.ForAll(Arb.From(cases), property)
            .Check(
                Config.QuickThrowOnFailure.WithMaxTest(count).WithReplay(1, 0x9E3779B97F4A7C15).WithQuietOnSuccess(true)
            );

    public static Gen<T[]> Arrays<T>(this Gen<T> items, int min, int max) =>
        Gen.Choose(min, max).SelectMany(length => items.ArrayOf(length));

    /// <summary>Replaces a short range with other bytes.</summary>
    public static Gen<byte[]> Corrupted(this Gen<byte[]> valid) =>
        from bytes in valid
        from start in Gen.Choose(0, bytes.Length)
        from removed in Gen.Choose(0, 3)
        from inserted in ByteArrays(3)
        select (byte[])[.. bytes[..start], .. inserted, .. bytes.Skip(start + removed)];

    private static Gen<T?> OrDefault<T>(this Gen<T> values) =>
        Gen.Choose(1, 5).SelectMany(n => n == 1 ? Gen.Constant<T?>(default) : values.Select(value => (T?)value));

    /// <summary>Of either sign. Every width is equally likely, so that each length of a variable-length encoding occurs.</summary>
    private static Gen<long> Integers(int bits) =>
        Drawn(random => random.NextInt64(long.MinValue, long.MaxValue) >> random.Next(64 - bits, 64));

    private static Gen<byte[]> ByteArrays(int maxLength) =>
        Drawn(random =>
        {
            var bytes = new byte[random.Next(maxLength + 1)];
            random.NextBytes(bytes);
            return bytes;
        });

    /// <summary>FsCheck's own numbers stay near its size parameter, and it generates an array element by element.</summary>
    private static Gen<T> Drawn<T>(Func<Random, T> draw) =>
        Gen.Choose(0, 1 << 30).Select(seed => draw(new Random(seed)));
}
