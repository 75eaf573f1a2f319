using Failover.Core;
using Failover.Core.Replication;
using Failover.Core.Store;
using FsCheck;
using FsCheck.Fluent;

namespace Failover.Messages.Tests;

/// <summary>Generators of the basic values that messages are made of.</summary>
internal static class ArbitraryValues
{
    /// <summary>Text as it comes in over HTTP: any valid Unicode, the empty one among it.</summary>
    public static readonly Gen<string> Text = Gen.Elements(
            "a",
            "z",
            "0",
            " ",
            "\"",
            "\\",
            "\0",
            "é",
            "中",
            "😀",
            "\ufffd"
        )
        .ListOf()
        .Select(string.Concat);

    /// <summary>Keys and values may be any bytes.</summary>
    public static readonly Gen<Bytes> Data = Gen.OneOf(
        Text.Select(text => new Bytes(text)),
        Gen.Constant(new Bytes(new byte[] { 0xFF, 0, 0xC2, 0x3E }))
    );

    public static readonly Gen<long> Number = Gen.OneOf(
        Gen.Choose(0, 1_000).Select(n => (long)n),
        Gen.Elements(0, long.MaxValue, long.MinValue, -1, int.MaxValue + 1L)
    );

    public static readonly Gen<NodeId> Node = Gen.Elements("a", "b", "app-1", "monitor.1").Select(n => new NodeId(n));

    public static readonly Gen<PartitionId> Partition = Gen.Choose(0, 1_023).Select(n => new PartitionId(n));

    public static readonly Gen<bool> Bool = Gen.Elements(true, false);

    public static readonly Gen<Guid> Guids = ArbMap.Default.GeneratorFor<Guid>();

    public static readonly Gen<Epoch> AnyEpoch = Number.Select(n => new Epoch(n));

    public static readonly Gen<TimeSpan> Duration = Number.Select(n => new TimeSpan(n));

    public static readonly Gen<ReplicaId> AnyReplica =
        from node in Node
        from data in Guids
        select new ReplicaId(node, new DataId(data));

    public static readonly Gen<Position> AnyPosition =
        from epoch in AnyEpoch
        from sequence in Number
        select new Position(epoch, sequence);

    public static readonly Gen<EpochStart> AnyEpochStart =
        from epoch in AnyEpoch
        from first in Number
        select new EpochStart(epoch, first);

    public static Gen<ImmutableArray<T>> Many<T>(Gen<T> one) =>
        Gen.Resize(one, 4).ListOf().Resize(4).Select(items => items.ToImmutableArray());

    public static Gen<KeyValuePair<TKey, TValue>> Pair<TKey, TValue>(Gen<TKey> keys, Gen<TValue> values) =>
        from key in keys
        from value in values
        select KeyValuePair.Create(key, value);

    public static Gen<T?> Maybe<T>(Gen<T> value)
        where T : struct => Gen.OneOf(Gen.Constant<T?>(null), value.Select(v => (T?)v));

    public static Gen<T?> MaybeNull<T>(Gen<T> value)
        where T : class => Gen.OneOf(Gen.Constant<T?>(null), value.Select(v => (T?)v));
}
