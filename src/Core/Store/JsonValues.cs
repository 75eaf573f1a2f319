using Failover.Core.Store.Hashes;

namespace Failover.Core.Store;

/// <summary>Converts the untyped values of format 3 and of <see cref="StoredValue"/>.</summary>
internal static class JsonValues
{
    /// <summary>This whitespace marks an untyped value as a hash. HTTP strips it from what clients store.</summary>
    public static ReadOnlySpan<byte> HashPrefix => "{ \t "u8;

    public static Value Parse(Bytes json)
    {
        var value = new Value(DataType.Json, json);
        return json.Span.StartsWith(HashPrefix) && HashType.Read(value) is { Size: > 0 } hash ? hash : value;
    }
}
