using System.Text;
using Failover.Core;
using Failover.Core.Execution;
using Failover.Core.Replication;
using Failover.Core.Store;
using Failover.Core.Store.Hashes;
using Failover.Core.Store.Records;
using Failover.Redis.Execution;
using Failover.Redis.Protocol;

namespace Failover.Fuzz;

/// <summary>Properties that hold for any bytes; a violation throws. The property tests use them too.</summary>
internal static class Targets
{
    public const int RequestLimit = 4096;

    /// <summary>The first byte of a fuzzer input is an index into this list.</summary>
    public static readonly Action<byte[]>[] All = [Requests, Payload, Script, Entries, Map];

    /// <summary>Parsing does not depend on packet boundaries, and every parsed request executes without an internal error.</summary>
    public static void Requests(byte[] input)
    {
        var (whole, split) = (Parse(input, int.MaxValue), Parse(input, 1));
        var payload = ToPayload(whole.Requests);
        Invariant.Holds(whole.Error == split.Error && payload.SequenceEqual(ToPayload(split.Requests)));
        Execute(payload, isWellFormed: true);
    }

    public static void Payload(byte[] input) => Execute(input, isWellFormed: false);

    public static void Script(byte[] input) =>
        Execute(
            ToPayload([
                ["EVAL", new(input), "1", "k", "a"],
            ]),
            isWellFormed: true
        );

    /// <summary>An entry that a follower accepts can be decoded and encoded again.</summary>
    public static void Entries(byte[] input)
    {
        ImmutableArray<LogEntry> entries = [];
        if (IsRejected(() => entries = EntryCodec.TakeAll(input)))
            return;
        foreach (var entry in entries)
        {
            var copy = EntryCodec.TakeAll(new LogEntry(entry.Position, entry.Command, entry.Session).Record).Single();
            Invariant.Holds(copy.Position == entry.Position && copy.Decode() == entry.Decode());
        }
    }

    /// <summary>Values are opaque to the codec, so a malformed one may be rejected only when it is read.</summary>
    public static void Map(byte[] input)
    {
        var map = new StoredMap();
        if (!IsRejected(() => MapCodec.Load(map, input)) && !IsRejected(() => Describe(map)))
            CheckRoundTrip(map, chunkBytes: 16);
    }

    public static void CheckRoundTrip(StoredMap map, int chunkBytes)
    {
        var copy = new StoredMap();
        foreach (var chunk in MapCodec.Encode(map, chunkBytes))
            MapCodec.Load(copy, chunk);
        Invariant.Holds(Describe(map).SetEquals(Describe(copy)));
    }

    public static (List<Bytes[]> Requests, string? Error) Parse(byte[] input, int packetBytes)
    {
        var (parser, requests) = (new RequestParser(RequestLimit), new List<Bytes[]>());
        try
        {
            foreach (var packet in input.Chunk(packetBytes))
            {
                parser.Append(packet);
                while (parser.TryTake(isAuthenticated: true, out var words))
                    requests.Add(Array.ConvertAll(words.ToArray(), word => new Bytes(word.Span.ToArray())));
            }

            return (requests, null);
        }
        catch (FormatException error)
        {
            return (requests, error.Message);
        }
    }

    public static byte[] ToPayload(IEnumerable<Bytes[]> requests) =>
        [
            .. requests
                .Where(words => words.Length > 0)
                .SelectMany(words => new CommandUnit(UnitKind.Command).Encode(words).Span.ToArray()),
        ];

    /// <summary>Each unit gets one reply, and its effects give a replica the state that the primary computed.</summary>
    public static StoredMap Execute(byte[] payload, bool isWellFormed)
    {
        var executor = new RedisExecutor(
            new(KeyBytes: 256, ValueBytes: RequestLimit, BodyBytes: 1 << 16, Memory: new(new(32 << 20)))
            {
                ScriptTime = TimeSpan.FromSeconds(1),
            }
        );
        var (map, keys, outcome) = (new StoredMap(), new Keyspace(), UnitOutcome.Done);
        for (var reader = new PackedReader(payload); !reader.IsAtEnd && (isWellFormed || outcome == UnitOutcome.Done); )
        {
            var replies = new PackedBuffer();
            keys.Open(map.Copy(), ++keys.Version * TimeSpan.TicksPerSecond);
            executor.BeginTurn();
            outcome = executor.Execute(ref reader, isReadOnly: false, keys, replies);
            Invariant.Holds(outcome == UnitOutcome.Done || keys.Effects.Length == 0);
            if (outcome != UnitOutcome.TooSlow)
                CheckReply(replies.Written, isWellFormed);
            foreach (var effect in Effect.ReadAll(keys.Effects))
                effect.ApplyTo(map, keys.Version);
            Invariant.Holds(keys.Changed.All(change => Describe(change.Value) == Describe(map.ItemOf(change.Key))));
        }

        CheckRoundTrip(map, chunkBytes: 64);
        return map;
    }

    private static void CheckReply(ReadOnlyMemory<byte> replies, bool isWellFormed)
    {
        const string internalError = "-ERR internal error: ";
        var reply = Encoding.Latin1.GetString(CommandUnitReply.Take(ref replies).Body.Span);
        Invariant.Holds(replies.IsEmpty);
        if (
            reply.StartsWith(internalError, StringComparison.Ordinal)
            && (isWellFormed || !reply.Contains(nameof(InvalidDataException)))
        )
            throw new InvalidOperationException(reply);
    }

    private static HashSet<string> Describe(StoredMap map) =>
        [
            $"{map.Time} {map.WallOffset} {map.Count} {map.Settings}",
            .. map.Items.Select(Describe),
            .. map.Scripts.Select(script => $"{script}"),
        ];

    private static string Describe(Item item)
    {
        if (!item.Exists)
            return "";
        var fields =
            item.Value.Type == DataType.Hash
                ? HashType.Fields(item.Value).Select(field => (field.Name, field.Content, field.IsJson))
                : [];
        var content =
            item.Value.Type is RecordType
                ? string.Join('|', new RecordSequence(item.Value).All)
                : $"{item.Value.Bytes} {string.Concat(fields)}";
        return $"{item.Key} {item.Version} {item.Deadline} {item.Value.Type.Tag} {content}";
    }

    private static bool IsRejected(Action decode)
    {
        try
        {
            decode();
            return false;
        }
        catch (InvalidDataException)
        {
            return true;
        }
    }
}
