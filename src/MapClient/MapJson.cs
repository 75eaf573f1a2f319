using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Failover.Client;

/// <summary>Converts the values of an <see cref="Node.IReplicatedMap"/> to JSON and back. Thread-safe.</summary>
/// <param name="custom">The application's options; null for the defaults.</param>
internal sealed class MapJson(JsonSerializerOptions? custom)
{
    /// <summary>For documents that contain a stored value. An embedded node stores whatever its serializer allows, by default 64 levels.</summary>
    public const int MaxDocumentDepth = 1000;

    private static readonly JsonSerializerOptions Defaults = new(JsonSerializerDefaults.Web)
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        IncludeFields = true,
        Converters = { new EnumNames() },
    };

    public byte[] Write<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value, OptionsFor<T>());

    /// <exception cref="JsonException">The value does not have this type.</exception>
    public T Read<T>(string key, ReadOnlySpan<byte> json)
    {
        try
        {
            return JsonSerializer.Deserialize<T>(json, OptionsFor<T>())!;
        }
        catch (JsonException mismatch)
        {
            throw new JsonException(
                $"the value of '{key}' cannot be read as {typeof(T).Name}: {mismatch.Message}",
                mismatch.Path,
                mismatch.LineNumber,
                mismatch.BytePositionInLine,
                mismatch
            );
        }
    }

    /// <summary>Locks and cache entries have one format, which applications with different options share.</summary>
    private JsonSerializerOptions OptionsFor<T>() =>
        custom is null
        || typeof(T) == typeof(string)
        || typeof(T) == typeof(byte[])
        || typeof(T) == typeof(JsonElement)
        || typeof(T).Assembly == typeof(MapJson).Assembly
            ? Defaults
            : custom;

    /// <summary>Reads names as well as numbers, but writes numbers, because clients of earlier releases read only those.</summary>
    private sealed class EnumNames : JsonConverterFactory
    {
        public override bool CanConvert(Type typeToConvert) =>
            typeToConvert.IsEnum && !typeToConvert.IsDefined(typeof(JsonConverterAttribute), inherit: false);

        public override JsonConverter? CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
            (JsonConverter?)Activator.CreateInstance(typeof(EnumNames<>).MakeGenericType(typeToConvert), options);
    }

    private sealed class EnumNames<T>(JsonSerializerOptions owner) : JsonConverter<T>
        where T : struct, Enum
    {
        private readonly JsonConverter<T> _numbers =
            (JsonConverter<T>)JsonSerializerOptions.Web.GetConverter(typeof(T));
        private readonly JsonConverter<T> _names =
            (JsonConverter<T>)new JsonStringEnumConverter().CreateConverter(typeof(T), owner);

        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            _names.Read(ref reader, typeToConvert, options);

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            _numbers.Write(writer, value, options);

        public override T ReadAsPropertyName(
            ref Utf8JsonReader reader,
            Type typeToConvert,
            JsonSerializerOptions options
        ) => _numbers.ReadAsPropertyName(ref reader, typeToConvert, options);

        public override void WriteAsPropertyName(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            _numbers.WriteAsPropertyName(writer, value, options);
    }
}
