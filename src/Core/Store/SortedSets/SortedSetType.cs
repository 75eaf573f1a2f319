using System.Text.Json;
using Failover.Core.Store.Records;

namespace Failover.Core.Store.SortedSets;

/// <summary>See <see cref="ScoredSet"/>. JSON has no infinity, so it shows those scores as <c>"inf"</c> and <c>"-inf"</c>.</summary>
internal sealed class SortedSetType(byte tag) : RecordType(tag, "zset", KeyEvents.SortedSet)
{
    protected override IEnumerable<Bytes> Exported(RecordSequence records) => records.Range(0, records.Count / 2);

    protected override void Write(Utf8JsonWriter json, RecordSequence whole, IEnumerable<Bytes> part)
    {
        json.WriteStartArray();
        foreach (var (member, score) in part.Select(ScoredSet.Read))
        {
            json.WriteStartObject();
            WriteBytes(json, member, "member");
            if (double.IsFinite(score))
                json.WriteNumber("score", score);
            else
                json.WriteString("score", score > 0 ? "inf" : "-inf");
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    protected override IEnumerable<Bytes> Parse(JsonElement json) =>
        from scored in json.EnumerateArray()
        select ScoredSet.ScoreRecord(
            new(ReadBytes(scored.GetProperty("member")), ReadScore(scored.GetProperty("score")))
        );

    protected override void Merge(RecordEdit edit, Bytes[] records)
    {
        foreach (var scored in records.Select(ScoredSet.Read).Reverse().DistinctBy(scored => scored.Member))
            new ScoredSet(edit.Before).Set(edit, scored);
    }

    private static double ReadScore(JsonElement score) =>
        score.ValueKind == JsonValueKind.Number ? score.GetDouble()
        : score.ValueEquals("inf") ? double.PositiveInfinity
        : score.ValueEquals("-inf") ? double.NegativeInfinity
        : throw new FormatException("a score must be a number");
}
