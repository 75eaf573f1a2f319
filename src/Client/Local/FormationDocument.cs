using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace Failover.Client.Local;

/// <summary>The contents of <c>formation.json</c>: the local formation and its running processes.</summary>
/// <param name="Settings">The user's <c>--set</c> values, applied last on every node.</param>
/// <param name="Logs">Whether its nodes run the log pipeline.</param>
/// <param name="Garnet">The program that runs beside each data node, if any.</param>
internal sealed record FormationDocument(
    IReadOnlyList<LocalNode> Nodes,
    int Partitions,
    IReadOnlyList<string> Settings,
    bool Logs = false,
    string? Garnet = null
)
{
    [JsonIgnore]
    public IEnumerable<LocalNode> Running => Nodes.Where(node => node.Pid is not null);

    /// <summary>The nodes of each site. Each site is a separate formation.</summary>
    [JsonIgnore]
    public IEnumerable<IReadOnlyList<LocalNode>> Sites =>
        Nodes.GroupBy(node => node.Site).Select(site => site.ToList());

    /// <summary>A <c>--set</c> value as the nodes read it: only a quoted one may have escapes. Null if it is not set.</summary>
    public string? ValueOf(string setting)
    {
        var value = Settings
            .Select(each => each.Split('=', 2, StringSplitOptions.TrimEntries))
            .LastOrDefault(pair => pair is [var key, _] && key == setting)
            ?[1];
        try
        {
            return value is ['"', ..] ? (string?)JsonNode.Parse(value) : value;
        }
        catch (JsonException)
        {
            return value;
        }
    }

    public FormationDocument With(LocalNode changed) =>
        this with
        {
            Nodes = [.. Nodes.Select(node => node.Name == changed.Name ? changed : node)],
        };
}

/// <param name="Http">The address of the node's HTTP interface.</param>
/// <param name="Pid">Null while the node is not running.</param>
/// <param name="RemotePort">The Akka.Remote port. It is kept across restarts, because peers identify the node by it.</param>
/// <param name="Redis">The address for Redis clients, as host:port; null if the formation was planned without one.</param>
/// <param name="Site">Null if there is only one site.</param>
/// <param name="Garnet">The address of the node's Garnet server; null if there is none.</param>
/// <param name="Joined">The member through which it was added; null if <c>up</c> created it.</param>
internal sealed record LocalNode(
    string Name,
    IReadOnlyList<string> Roles,
    string Http,
    int? Pid,
    int RemotePort,
    string? Redis = null,
    string? Site = null,
    string? Garnet = null,
    string? Zone = null,
    string? Joined = null
)
{
    [JsonIgnore]
    public Uri Endpoint => new(Http);

    /// <summary>A monitor holds no data.</summary>
    [JsonIgnore]
    public bool IsMonitor => !Roles.Contains("data");

    public override string ToString() => $"{Name} (process {Pid})";
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, WriteIndented = true)]
[JsonSerializable(typeof(FormationDocument))]
internal sealed partial class FormationJsonContext : JsonSerializerContext;
