using System.Globalization;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Failover.Core.Store;
using Failover.Storage;

namespace Failover.Client.Api;

/// <summary>One key of an exported map, as a line of its file.</summary>
/// <param name="Ttl">In seconds.</param>
/// <param name="Version">The version at export. The imported key gets a new one.</param>
/// <param name="PartedAt">Set only in tail files, which hold a site's diverged writes.</param>
/// <param name="First">The line begins a backup with <see cref="Messages.BackupLinks"/>.</param>
/// <param name="Next">The link to the next key.</param>
/// <param name="Rest">The group that all later keys belong to.</param>
/// <param name="Type">Null for a JSON document.</param>
/// <param name="ExpiresAt">Unix time in milliseconds. It takes precedence over the TTL.</param>
/// <param name="Part">Numbers the lines of a large value, from 1.</param>
/// <param name="Crc">See <see cref="BackupChecksum"/>.</param>
internal sealed record MapLine(
    string Key,
    [property: JsonConverter(typeof(Messages.VerbatimJsonConverter))] JsonElement Value,
    double? Ttl = null,
    long? Version = null,
    long? PartedAt = null,
    bool First = false,
    uint? Next = null,
    string? Rest = null,
    string? Type = null,
    long? ExpiresAt = null,
    int? Part = null,
    uint? Crc = null
)
{
    [JsonExtensionData]
    public Dictionary<string, JsonElement>? UnknownFields { get; set; }

    /// <summary>Another part of the value follows. This is not a field of the file.</summary>
    internal bool HasMore { get; init; }

    /// <summary>The formation's own state, which an import skips.</summary>
    internal bool IsReserved => ReservedKeys.Contains(new Bytes(Key).Span);

    internal bool IsPart => HasMore || Part > 1;

    /// <summary>Only <c>POST /state/import</c> restores it exactly.</summary>
    public bool IsTyped => Type is not null || ExpiresAt is not null;

    /// <summary>The line for that request. The value keeps its original escapes.</summary>
    public string TypedBody =>
        $"{{\"key\":{ValueText.Quote(Key)},\"value\":{Value.GetRawText()}"
        + (Type is null ? "" : $",\"type\":{ValueText.Quote(Type)}")
        + (Part is null ? "" : $",\"part\":{Part}")
        + (
            ExpiresAt is not null ? $",\"expiresAt\":{ExpiresAt}}}"
            : Ttl is not null ? $",\"ttl\":{Ttl}}}"
            : "}"
        );

    /// <summary>The JSON for the HTTP API: the value, wrapped together with its TTL if it has one.</summary>
    public string Body =>
        Ttl is { } ttl
            ? string.Create(CultureInfo.InvariantCulture, $$"""{"value":{{Value.GetRawText()}},"ttl":{{ttl}}}""")
            : Value.GetRawText();

    /// <summary>Reads a file line by line, skipping blank lines.</summary>
    /// <exception cref="CommandException">A line is malformed; the message has its number.</exception>
    public static async IAsyncEnumerable<MapLine> ReadAsync(
        PipeReader input,
        string name,
        bool ignoreUnknownFields,
        bool ignoreChecksums,
        [EnumeratorCancellation] CancellationToken cancel
    )
    {
        await foreach (var (number, line, problem) in TextLines.ReadAsync(input, cancel))
        {
            if (problem is not null)
                throw Refused(problem);
            if (string.IsNullOrWhiteSpace(line))
                continue;
            var read = Parse(line, out var fault)
                ?? throw Refused(
                    line.Contains("}\r{", StringComparison.Ordinal)
                        ? "lines end with a bare CR; save the file with LF or CRLF line endings"
                        : fault
                );
            // It may be a misspelt "ttl", or change what the value means.
            if (read.UnknownFields?.Keys.FirstOrDefault() is { } field && !ignoreUnknownFields)
                throw Refused($"unknown field \"{field}\" (--ignore-unknown-fields imports the line without it)");
            if (ignoreChecksums)
                read = read with { Crc = null };
            if (read.Crc is not null && BackupChecksum.Matches(Encoding.UTF8.GetBytes(line.Trim())) is not true)
                throw Refused(
                    "the line fails its checksum: it was damaged, edited or converted (--ignore-checksums imports an edited backup)"
                );
            yield return read;

            CommandException Refused(string? why) => new($"{name}:{number}: {why}; nothing was applied");
        }
    }

    /// <param name="fault">Why the line is malformed.</param>
    /// <returns>Null if the line is malformed.</returns>
    public static MapLine? Parse(string line, out string? fault)
    {
        try
        {
            var read = JsonSerializer.Deserialize(line, MapLineContext.Default.MapLine);

            // Early backups and plain exports mark a hash by whitespace.
            if (
                read is { Type: null, Value.ValueKind: JsonValueKind.Object }
                && JsonMarshal.GetRawUtf8Value(read.Value).StartsWith("{ \t \""u8)
            )
                read = read with { Type = "hash" };
            fault = read switch
            {
                null => NotAnObject(line),
                { Key: null } => Missing("key", read),
                { Value.ValueKind: JsonValueKind.Undefined } => Missing("value", read),
                { Key: "", Type: null } => Invalid("key"),
                { Type: not (null or "string" or "hash" or "list" or "set" or "zset" or "stream") } => Invalid("type"),
                { Type: "hash" or "stream", Value.ValueKind: not JsonValueKind.Object } =>
                    $"the \"value\" of a {read.Type} must be an object",
                { Type: "list" or "set" or "zset", Value.ValueKind: not JsonValueKind.Array } =>
                    $"the \"value\" of a {read.Type} must be an array",
                { Type: { } type } when !read.HasValueOf(type) => $"the \"value\" is not a valid {type}",
                { Ttl: <= 0 } => Invalid("ttl"),
                { IsTyped: false, Ttl: < 0.001 or > 3e9 } => "\"ttl\" must be from 0.001 to 3 billion seconds",
                { ExpiresAt: <= 0 } => Invalid("expiresAt"),
                { Part: <= 0 } or { Part: not null, Type: null or "string" } => Invalid("part"),
                _ => null,
            };
            return fault is null ? read : null;
        }
        catch (JsonException malformed)
        {
            fault = SyntaxFault(line)
                ?? (malformed.Path is ['$', '.', .. var field] ? Invalid(field) : NotAnObject(line));
            return null;
        }
    }

    private bool HasValueOf(string type)
    {
        var json = new Bytes(JsonMarshal.GetRawUtf8Value(Value).ToArray());
        return type == "string"
            ? Value.ValueKind != JsonValueKind.String || JsonSurrogates.Repair(json) == json
            : DataType.Named(type)?.FromJson(Key, json) is not null;
    }

    private static string? SyntaxFault(string line)
    {
        try
        {
            using var document = JsonDocument.Parse(line, new() { MaxDepth = MapJson.MaxDocumentDepth });
            return
                document.RootElement is { ValueKind: JsonValueKind.Object } fields
                && fields
                    .EnumerateObject()
                    .CountBy(field => Convert.ToHexString(JsonMarshal.GetRawUtf8PropertyName(field)))
                    .Any(name => name.Value > 1)
                ? "duplicate field"
                : null;
        }
        catch (JsonException malformed)
        {
            return $"{NotAnObject(line)} (invalid JSON at byte {malformed.BytePositionInLine + 1})";
        }
    }

    private static string NotAnObject(string line) =>
        $$"""expected one {"key": …, "value": …} per line but found '{{TextLines.Shorten(line)}}'""";

    private static string Missing(string field, MapLine line) =>
        $"\"{field}\" is missing"
        + (line.UnknownFields is { } others ? $" (found \"{string.Join("\", \"", others.Keys.Take(5))}\")" : "");

    private static string Invalid(string field) =>
        $"\"{field}\" must be "
        + field switch
        {
            "key" => "a non-empty string",
            "type" => "string, hash, list, set, zset or stream",
            "ttl" => "a positive number of seconds",
            "expiresAt" => "a Unix time in milliseconds",
            "part" => "a positive whole number, on a line of a collection",
            "version" => "a whole number",
            _ => "unchanged from the export",
        };
}

[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web,
    PropertyNameCaseInsensitive = false,
    NumberHandling = JsonNumberHandling.Strict,
    AllowDuplicateProperties = false,
    MaxDepth = MapJson.MaxDocumentDepth
)]
[JsonSerializable(typeof(MapLine))]
internal sealed partial class MapLineContext : JsonSerializerContext;
