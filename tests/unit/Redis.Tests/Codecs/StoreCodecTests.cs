using Failover.Core.Replication;
using Failover.Fuzz;
using FsCheck;
using FsCheck.Fluent;
using static Failover.Redis.Tests.Codecs.Generators;

namespace Failover.Redis.Tests.Codecs;

public sealed class StoreCodecTests
{
    [Fact]
    public void Effects_round_trip() =>
        Effects
            .Arrays(0, 5)
            .ForAll(effects =>
            {
                var decoded = Effect.ReadAll(new(Encode(effects)));

                Assert.Equal(
                    effects.Select(e => e with { Arguments = null }),
                    decoded.Select(e => e with { Arguments = null })
                );
                Assert.Equal(effects.Select(e => e.Arguments), decoded.Select(e => e.Arguments));
            });

    [Fact]
    public void Results_round_trip_within_their_stated_size() =>
        Results.ForAll(result =>
        {
            var bytes = new byte[ResultCodec.MaxSize(result)];
            var writer = new PackedWriter(bytes);
            ResultCodec.Write(ref writer, result);
            var reader = new PackedReader(bytes);

            Assert.Equal(result, ResultCodec.Read(ref reader));
            Assert.Equal(writer.Length, reader.At);
        });

    [Fact]
    public void Consecutive_entries_round_trip() =>
        Entries
            .Arrays(0, 4)
            .ForAll(entries =>
            {
                byte[] log =
                [
                    .. entries.SelectMany(e => new LogEntry(e.Position, e.Command, e.Session).Record.ToArray()),
                ];

                Assert.Equal(
                    entries,
                    EntryCodec.TakeAll(log).Select(e => (e.Position, (Command.Effects)e.Command, e.Session))
                );
            });

    [Fact]
    public void A_truncated_entry_is_rejected() =>
        Records
            .SelectMany(record => Gen.Choose(1, record.Length - 1).Select(length => record[..length]))
            .ForAll(prefix => Assert.Throws<InvalidDataException>(() => EntryCodec.TakeAll(prefix)));

    [Fact]
    public void A_map_round_trips_in_chunks_of_any_size() =>
        Gen.Zip(Effects.Arrays(0, 40), Gen.Elements(1, 50, 2000, 1 << 20))
            .ForAll(
                sample =>
                {
                    var (effects, chunkBytes) = sample;
                    var map = new StoredMap();
                    foreach (var (index, effect) in effects.Index())
                        effect.ApplyTo(map, version: index + 1);

                    Targets.CheckRoundTrip(map, chunkBytes);
                },
                count: 100
            );

    [Fact]
    public void Corrupt_entries_are_rejected_or_round_trip() => Records.Corrupted().ForAll(Targets.Entries);

    [Fact]
    public void Corrupt_chunks_are_rejected_or_round_trip() =>
        Effects.Arrays(1, 4).Select(Encode).Corrupted().ForAll(Targets.Map);

    private static Gen<byte[]> Records =>
        Entries.Select(e => new LogEntry(e.Position, e.Command, e.Session).Record.ToArray());

    private static byte[] Encode(Effect[] effects)
    {
        var buffer = new PackedBuffer();
        Array.ForEach(effects, effect => effect.WriteTo(buffer));
        return buffer.Written.ToArray();
    }
}
