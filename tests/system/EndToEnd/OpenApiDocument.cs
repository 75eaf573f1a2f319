using System.Text.Json;

namespace Failover.EndToEnd;

/// <summary>An OpenAPI document as lines: each route, what it takes, and each field of its answers with its type.</summary>
internal sealed class OpenApiDocument(JsonElement document)
{
    private const string Reference = "#/components/schemas/";

    public IEnumerable<string> Lines() =>
        from path in document.GetProperty("paths").EnumerateObject()
        from method in path.Value.EnumerateObject()
        let route = $"{method.Name.ToUpperInvariant()} {path.Name}"
        from line in Parameters(method.Value)
            .Concat(Fields(method.Value, "requestBody", "takes"))
            .Concat(
                method.Value.GetProperty("responses").EnumerateObject().SelectMany(r => Fields(r.Value, null, r.Name))
            )
            .Prepend("")
        select $"{route} {line}".TrimEnd();

    private static IEnumerable<string> Parameters(JsonElement method) =>
        method.TryGetProperty("parameters", out var parameters)
            ? parameters
                .EnumerateArray()
                .Where(each => each.GetProperty("in").GetString() == "query")
                .Select(each => $"?{each.GetProperty("name")}")
            : [];

    private IEnumerable<string> Fields(JsonElement owner, string? member, string prefix)
    {
        if (member is not null && !owner.TryGetProperty(member, out owner))
            return [];
        return owner.TryGetProperty("content", out var content)
            ? content
                .EnumerateObject()
                .SelectMany(type => type.Value.TryGetProperty("schema", out var schema) ? Fields(schema, "") : [])
                .Select(field => $"{prefix} {field}")
            : [prefix];
    }

    private IEnumerable<string> Fields(JsonElement schema, string path)
    {
        if (schema.TryGetProperty("$ref", out var reference))
            schema = document
                .GetProperty("components")
                .GetProperty("schemas")
                .GetProperty(reference.GetString()![Reference.Length..]);
        if (schema.TryGetProperty("oneOf", out var choices))
            return choices.EnumerateArray().SelectMany(choice => Fields(choice, path));
        if (schema.TryGetProperty("properties", out var members))
            return members
                .EnumerateObject()
                .SelectMany(member => Fields(member.Value, path.Length == 0 ? member.Name : $"{path}.{member.Name}"));
        if (schema.TryGetProperty("items", out var items))
            return Fields(items, $"{path}[]");
        if (schema.TryGetProperty("additionalProperties", out var values) && values.ValueKind == JsonValueKind.Object)
            return Fields(values, $"{path}{{}}");
        return [$"{path}: {Type(schema)}".TrimStart(':', ' ')];
    }

    private static string Type(JsonElement schema)
    {
        if (!schema.TryGetProperty("type", out var type))
            return "any";
        return type.ValueKind == JsonValueKind.Array
            ? string.Join(" or ", type.EnumerateArray().Select(each => each.GetString()).Order(StringComparer.Ordinal))
            : type.GetString()!;
    }
}
