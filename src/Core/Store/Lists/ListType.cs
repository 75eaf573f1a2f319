using System.Text.Json;
using Failover.Core.Store.Records;

namespace Failover.Core.Store.Lists;

/// <summary>Each record is an element, from left to right.</summary>
internal sealed class ListType(byte tag) : RecordType(tag, "list", KeyEvents.List)
{
    protected override void Write(Utf8JsonWriter json, RecordSequence whole, IEnumerable<Bytes> part) =>
        WriteArray(json, part);

    protected override IEnumerable<Bytes> Parse(JsonElement json) => json.EnumerateArray().Select(ReadBytes);

    protected override void Merge(RecordEdit edit, Bytes[] records)
    {
        foreach (var element in records)
            edit.Insert(edit.Before.Count, element);
    }
}
