using System.Runtime.CompilerServices;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Failover.Node.Http;

// The JSON documents of the interface, as clients know them: members may be added, never renamed. Several members share a line,
// so that each document can be read at a glance.
// csharpier-ignore-start

/// <param name="Ttl">Time to live in seconds.</param>
internal sealed record NewValue(JsonElement Value, double? Ttl = null);

/// <param name="Value">The stored JSON, verbatim.</param>
/// <param name="Ttl">Remaining time to live in seconds.</param>
internal sealed record KeyValue(
    string Key, [property: JsonConverter(typeof(RawJson))] ReadOnlyMemory<byte> Value, long Version,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] double? Ttl = null);

/// <param name="Next">Send as <c>after</c> to get the next page; absent on the last page.</param>
internal sealed record KeysDocument(
    IReadOnlyList<string> Keys, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Next);

/// <param name="Primaries">The live nodes that are primary of at least one partition.</param>
internal sealed record RoutesDocument(string Formation, int Partitions, IReadOnlyList<RouteDocument> Primaries);

internal sealed record RouteDocument(string Node, string Http, IReadOnlyList<int> Partitions);

internal sealed record KeyWritten(string Key, long Version, long Epoch);

internal sealed record NewAmount([property: JsonRequired] long Add);

internal sealed record KeySum(string Key, long Value, long Epoch);

/// <param name="If">The versions that keys must have; 0 if a key must not exist.</param>
internal sealed record NewTransaction(
    Dictionary<string, long>? If = null, Dictionary<string, NewValue>? Put = null, string[]? Delete = null);

internal sealed record UpdateDone(long Version, long Epoch, int Updated);

internal sealed record SwitchoverRequest(string? To = null, int? Partition = null);

internal sealed record FailoverRequest(bool AcceptDataLoss = false, int? Partition = null);

internal sealed record OperationAnswer(long Version, long Epoch, string? Primary, string Message);

internal sealed record MessageDocument(string Message);

internal sealed record ClusterDocument(
    string Self, string? Formation, long Version, bool Paused, string? Monitor, string? Leader,
    IReadOnlyList<NodeDocument> Nodes, IReadOnlyList<PartitionDocument> Partitions, IReadOnlyList<string> Voters,
    IReadOnlyList<string> Problems, IReadOnlyList<string> Alarms, int Level, IReadOnlyList<string> LevelHeldBy,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] Sites.SiteDocument? Site = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyDictionary<string, string?>? Leases = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyList<OutageDocument>? Outages = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyList<string>? Notices = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Copies = 0);

/// <summary>Partitions whose requests fail for one reason. <c>problems</c> has the same as one line: message, then advice.</summary>
internal sealed record OutageDocument(
    string Cause, IReadOnlyList<int> Partitions, bool Readable, string Since, string Message, string Advice);

internal sealed record NodeDocument(
    string Node, IReadOnlyList<string> Roles, string? Address, string? Http, string Status, string Reachability,
    double? HeartbeatAgeMs, double Phi, string Probe, bool Maintenance, string? Version, IReadOnlyList<ReplicaDocument> Replicas,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Stopped = false,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] double? RoundTripMs = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Zone = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Stage = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Slow = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyList<MemoryDocument>? Memory = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] ApplicationDocument? Application = null);

/// <summary>One share of a node's memory budget.</summary>
internal sealed record MemoryDocument(string Share, long UsedBytes, long LimitBytes);

internal sealed record PartitionDocument(int Partition, long Epoch, string? Primary, IReadOnlyList<string> InSync, bool Serving);

/// <param name="Former">During a voter change, the previous voters, whose majority is also required.</param>
internal sealed record VotersDocument(long Version, IReadOnlyList<string> Voters, IReadOnlyList<string> Former, int Majority);

internal sealed record HistoryDocument(IReadOnlyList<HistoryEvent> Events);

internal sealed record HistoryEvent(
    long Version, string At, string Kind, int? Partition, long Epoch, string? From, string? To, string Reason,
    IReadOnlyList<string> Evidence, IReadOnlyDictionary<string, double>? PhasesMs);

/// <param name="Gaps">Periods in which a partition had no serving primary, as seen by this node.</param>
internal sealed record SamplesDocument(IReadOnlyList<SampleDocument> Samples, IReadOnlyList<GapDocument> Gaps);

/// <param name="Writes">Acknowledged writes per second.</param>
/// <param name="LatencyMs">Mean write latency in milliseconds.</param>
/// <param name="Memory">The share of the memory for data that is in use, on the fullest node.</param>
/// <param name="Lag">Replication lag of the slowest replica, in log entries.</param>
internal sealed record SampleDocument(string At, double Writes, double? LatencyMs, double? Memory, long? Lag);

/// <param name="To">Null while the gap is ongoing.</param>
internal sealed record GapDocument(string From, string? To);

internal sealed record NodeHealth(
    string Status, string Node, string? Formation, long Version, IReadOnlyList<string> Reasons,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyList<string>? Alarms = null);

internal sealed record ProcessDocument(string Status, string Node);

internal sealed record RoleDocument(
    string Node, int Partition, string Role, string Assigned, long Epoch, PositionDocument? Position, long? Lag, bool InSync,
    bool Serving, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] ApplicationDocument? Application = null);

internal sealed record SystemStatus(
    string Status, string? Formation, long Version, bool AutomaticFailover, string? Monitor, string? Leader, long Epoch,
    int TotalNodes, int HealthyNodes, IReadOnlyList<PartitionDocument> Partitions, IReadOnlyList<string> Problems);

internal sealed record FailoverStatus(
    string Node, string InstanceId, bool IsLeader, string Role, long Epoch, int Partition, double? HeartbeatAgeMs,
    PositionDocument? Position, string? Application);

/// <summary>Health of the key-value store and its nodes.</summary>
internal sealed record StoreHealth(string Status, StoreCluster Cluster);

internal sealed record StoreCluster(
    [property: JsonPropertyName("replication_enabled")] bool ReplicationEnabled,
    [property: JsonPropertyName("total_nodes")] int TotalNodes,
    [property: JsonPropertyName("healthy_nodes")] int HealthyNodes,
    [property: JsonPropertyName("unhealthy_nodes")] int UnhealthyNodes,
    [property: JsonPropertyName("required_for_quorum")] int RequiredForQuorum,
    [property: JsonPropertyName("has_quorum")] bool HasQuorum,
    [property: JsonPropertyName("can_accept_writes")] bool CanAcceptWrites,
    [property: JsonPropertyName("automatic_failover_enabled")] bool AutomaticFailoverEnabled,
    [property: JsonPropertyName("retry_attempts")] int RetryAttempts,
    IReadOnlyList<StoreNode> Nodes);

internal sealed record StoreNode(string Url, bool Healthy);

internal sealed record EventDocument(string At, string Kind, string Node, string Message);
// csharpier-ignore-end

internal sealed class RawJson : JsonConverter<ReadOnlyMemory<byte>>
{
    public override ReadOnlyMemory<byte> Read(
        ref Utf8JsonReader reader,
        Type typeToConvert,
        JsonSerializerOptions options
    ) => throw new NotSupportedException();

    public override void Write(Utf8JsonWriter writer, ReadOnlyMemory<byte> value, JsonSerializerOptions options) =>
        writer.WriteRawValue(value.Span, skipInputValidation: true);
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    AllowDuplicateProperties = false
)]
[JsonSerializable(typeof(KeyValue))]
[JsonSerializable(typeof(ImportLine))]
[JsonSerializable(typeof(ImportDone))]
[JsonSerializable(typeof(KeysDocument))]
[JsonSerializable(typeof(RoutesDocument))]
[JsonSerializable(typeof(KeyWritten))]
[JsonSerializable(typeof(NewAmount))]
[JsonSerializable(typeof(KeySum))]
[JsonSerializable(typeof(UpdateDone))]
[JsonSerializable(typeof(OperationAnswer))]
[JsonSerializable(typeof(MessageDocument))]
[JsonSerializable(typeof(SwitchoverRequest))]
[JsonSerializable(typeof(FailoverRequest))]
[JsonSerializable(typeof(ClusterDocument))]
[JsonSerializable(typeof(VotersDocument))]
[JsonSerializable(typeof(ActorsDocument))]
[JsonSerializable(typeof(MembersDocument))]
[JsonSerializable(typeof(RecoveryDocument))]
[JsonSerializable(typeof(HistoryDocument))]
[JsonSerializable(typeof(SamplesDocument))]
[JsonSerializable(typeof(NodeHealth))]
[JsonSerializable(typeof(RoleDocument))]
[JsonSerializable(typeof(ProcessDocument))]
[JsonSerializable(typeof(SystemStatus))]
[JsonSerializable(typeof(FailoverStatus))]
[JsonSerializable(typeof(StoreHealth))]
[JsonSerializable(typeof(EventDocument))]
internal sealed partial class Documents : JsonSerializerContext
{
    /// <summary>HTML characters need no escaping, because every response has a JSON content type and nosniff.</summary>
    public static readonly JsonWriterOptions Writing = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static Documents Relaxed => field ??= new(new(Default.Options) { Encoder = Writing.Encoder });
}
