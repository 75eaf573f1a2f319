using Failover.Core.Store;
using Failover.Core.Store.Hashes;

namespace Failover.Core.Legacy;

/// <summary>Converts the untyped values of format 3, of older nodes and of <see cref="StoredValue"/>.</summary>
internal static class JsonValues
{
    /// <summary>Older releases recognise a hash by this whitespace, which HTTP strips from what clients store.</summary>
    public static ReadOnlySpan<byte> HashPrefix => "{ \t "u8;

    public static Value Parse(Bytes json)
    {
        var value = new Value(DataType.Json, json);
        return json.Span.StartsWith(HashPrefix) && HashType.Read(value) is { Size: > 0 } hash ? hash : value;
    }
}
