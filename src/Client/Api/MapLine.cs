using System.Globalization;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Failover.Client.Api;

/// <summary>One key of an exported map, as a line of its file.</summary>
/// <param name="Ttl">After how many seconds it is deleted.</param>
/// <param name="Version">Its version then; a key that is written again gets another one.</param>
/// <param name="PartedAt">In the files that a lost site leaves behind.</param>
/// <param name="First">The line begins a backup with <see cref="Messages.BackupLinks"/>.</param>
/// <param name="Next">The link to the next key.</param>
/// <param name="Rest">The group that all later keys belong to.</param>
/// <param name="Type">Null for a JSON document.</param>
/// <param name="ExpiresAt">Unix time in milliseconds. It takes precedence over the TTL.</param>
/// <param name="Part">Numbers the lines of a large value, from 1.</param>
internal sealed record MapLine(
    [property: JsonRequired] string Key,
    [property: JsonRequired] JsonElement Value,
    double? Ttl = null,
    long? Version = null,
    long? PartedAt = null,
    bool First = false,
    uint? Next = null,
    string? Rest = null,
    string? Type = null,
    long? ExpiresAt = null,
    int? Part = null
)
{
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

    /// <summary>The value, or with a time to live both, as the interface takes them.</summary>
    public string Body =>
        Ttl is { } ttl
            ? string.Create(CultureInfo.InvariantCulture, $$"""{"value":{{Value.GetRawText()}},"ttl":{{ttl}}}""")
            : Value.GetRawText();

    /// <summary>Reads a file line by line; blank lines do not count.</summary>
    /// <exception cref="CommandException">A line is no such document; the message names it.</exception>
    public static async IAsyncEnumerable<MapLine> ReadAsync(
        string file,
        string name,
        [EnumeratorCancellation] CancellationToken cancel
    )
    {
        await using var stream = File.OpenRead(file);
        await foreach (var (number, line, problem) in TextLines.ReadAsync(stream, cancel))
        {
            if (problem is not null)
                throw new CommandException($"{name}:{number}: {problem}; nothing was applied");
            if (string.IsNullOrWhiteSpace(line))
                continue;
            if (Parse(line, out var field) is { } read)
            {
                yield return read;
                continue;
            }

            // The fault may lie beyond the excerpt of a long line.
            var found =
                line.Length <= 60 ? $"'{line}'" : $"'{line[..60]}…'{(field is null ? "" : $" (check \"{field}\")")}";
            throw new CommandException(
                $$"""{{name}}:{{number}}: expected {"key": …, "value": …} but found {{found}}; nothing was applied"""
            );
        }
    }

    /// <param name="field">The invalid field, if it is known.</param>
    /// <returns>Null if the line is malformed.</returns>
    public static MapLine? Parse(string line, out string? field)
    {
        try
        {
            var read = JsonSerializer.Deserialize(line, MapLineContext.Default.MapLine);

            // Backups of ae7d4e1, and plain exports, mark a hash by whitespace.
            if (read is { Type: null } && JsonMarshal.GetRawUtf8Value(read.Value).StartsWith("{ \t \""u8))
                read = read with { Type = "hash" };
            field = read switch
            {
                null or { Key: null } or { Key: "", Type: null } => "key",
                { Type: not (null or "string" or "hash" or "list" or "set" or "zset" or "stream") } => "type",
                { Type: "hash" or "stream", Value.ValueKind: not JsonValueKind.Object } => "value",
                { Type: "list" or "set" or "zset", Value.ValueKind: not JsonValueKind.Array } => "value",
                { Ttl: <= 0 } => "ttl",
                { ExpiresAt: <= 0 } => "expiresAt",
                { Part: <= 0 } or { Part: not null, Type: null or "string" } => "part",
                _ => null,
            };
            return field is null ? read : null;
        }
        catch (JsonException malformed)
        {
            field = malformed.Path is ['$', '.', .. var member] ? member : null;
            return null;
        }
    }
}

[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web,
    PropertyNameCaseInsensitive = false,
    NumberHandling = JsonNumberHandling.Strict,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    AllowDuplicateProperties = false
)]
[JsonSerializable(typeof(MapLine))]
internal sealed partial class MapLineContext : JsonSerializerContext;
