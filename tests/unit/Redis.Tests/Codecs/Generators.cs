using CsCheck;
using Failover.Core;
using Failover.Core.Replication;
using Failover.Core.Store.Hashes;

namespace Failover.Redis.Tests.Codecs;

internal static class Generators
{
    public static readonly Gen<long> Numbers = Gen.OneOf<long>(
        Gen.Long,
        Gen.Long[0, 300],
        Gen.OneOf(-1, long.MinValue, long.MaxValue)
    );
    public static readonly Gen<Bytes> Blobs = Gen.OneOf<byte[]>(Gen.Byte.Array[0, 3], Gen.Byte.Array[0, 300])
        .Select(bytes => new Bytes(bytes));

    public static readonly Gen<CommandResult> Results = Gen.Select(Numbers, Gen.Int, Blobs)
        .SelectMany(
            (number, count, bytes) =>
                Gen.OneOf<CommandResult>(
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
        );

    /// <summary>Any sequence of these can be applied: strings and hashes have separate keys.</summary>
    public static readonly Gen<Effect> Effects = Gen.Select(
            Gen.OneOf("a", "b", "db3:a"),
            Gen.Long[0, long.MaxValue],
            Blobs,
            Blobs.Array[1, 12]
        )
        .SelectMany(
            (key, number, bytes, names) =>
                Gen.OneOf<Effect>(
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
        );

    public static readonly Gen<Position> Positions = Gen.Select(Numbers, Numbers, (epoch, sequence) =>
        new Position(new Epoch(epoch), sequence)
    );

    public static readonly Gen<(Position Position, Command.Effects Command, SessionStamp? Session)> Entries =
        Gen.Select(
            Positions,
            Gen.Select(
                Numbers,
                Blobs,
                Results,
                Gen.UInt,
                Numbers.Nullable(),
                (time, changes, result, fingerprint, continues) =>
                    new Command.Effects(time, changes, result, fingerprint, continues)
            ),
            Gen.Select(Blobs, Numbers, Numbers, Positions.Nullable(), (client, request, completed, since) =>
                    new SessionStamp(client, request, completed, since)
                )
                .Null()
        );

    /// <summary>Checks the same cases in every run: CsCheck's own seed fixes only the first. A failure is shrunk and prints its seed.</summary>
    public static void ForAll<T>(this Gen<T> cases, Action<T> property, int count = 300)
    {
        var random = new PCG(1, 1);
        for (var i = 0; i < count; i++)
        {
            var seed = random.ToString();
            var value = cases.Generate(random, null, out _);
            if (Record.Exception(() => property(value)) is not { } failure)
                continue;
            cases.Sample(property, seed: seed, iter: 1000, threads: 1);
            throw failure;
        }
    }

    /// <summary>Replaces a short range with other bytes.</summary>
    public static Gen<byte[]> Corrupted(this Gen<byte[]> valid) =>
        from bytes in valid
        from start in Gen.Int[0, bytes.Length]
        from removed in Gen.Int[0, 3]
        from inserted in Gen.Byte.Array[0, 3]
        select (byte[])[.. bytes[..start], .. inserted, .. bytes.Skip(start + removed)];
}
