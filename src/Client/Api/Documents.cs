using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Failover.Client.Api;

/// <summary>The part of <c>GET /cluster</c> that this program reads; what it does not know it leaves alone.</summary>
internal sealed record ClusterDocument(
    string? Formation,
    long Version,
    bool Paused,
    string? Monitor,
    string? Leader,
    string? Self,
    IReadOnlyList<NodeDocument> Nodes,
    IReadOnlyList<PartitionDocument> Partitions,
    IReadOnlyList<string>? Problems = null,
    IReadOnlyList<string>? Alarms = null,
    SiteDocument? Site = null,
    int Level = 0,
    IReadOnlyList<string>? LevelHeldBy = null,
    IReadOnlyDictionary<string, string?>? Leases = null,
    IReadOnlyList<string>? Notices = null
);

/// <summary>One of two sites, as it tells of itself.</summary>
/// <param name="Following">The site that it copies; null if it is active, or has not heard of the other one yet.</param>
internal sealed record SiteDocument(
    string Site,
    string? Active,
    long Term,
    string? Following,
    long? Lag,
    double? LagSeconds,
    double? LastHeard,
    IReadOnlyList<string> Tails
);

/// <summary>A node's answer to <c>GET /primary</c> while it is primary; to <c>GET /readiness</c> without the epoch.</summary>
internal sealed record PrimaryDocument(string Node, long Epoch, long Partition = 0);

internal sealed record NodeDocument(
    string Node,
    IReadOnlyList<string> Roles,
    string? Address,
    string? Http,
    string? Status,
    string? Reachability,
    double? HeartbeatAgeMs,
    bool Maintenance,
    string? Version,
    IReadOnlyList<ReplicaDocument> Replicas,
    double? RoundTripMs = null,
    IReadOnlyList<MemoryDocument>? Memory = null
)
{
    [JsonIgnore]
    public bool IsReachable => Reachability == "reachable";
}

internal sealed record ReplicaDocument(
    long Partition,
    string? Reported,
    string? Assigned,
    long? Epoch,
    PositionDocument? Position,
    long? Lag
);

internal sealed record MemoryDocument(string Share, long UsedBytes, long LimitBytes);

internal sealed record PositionDocument(long Epoch, long Sequence);

internal sealed record PartitionDocument(long Partition, long Epoch, string? Primary, bool Serving);

internal sealed record VotersDocument(IReadOnlyList<string> Voters, IReadOnlyList<string> Former);

internal sealed record MembersDocument(
    long Version,
    int Partitions,
    int? Copies,
    int Moving,
    IReadOnlyList<MemberDocument> Nodes,
    IReadOnlyList<string> Obstacles
);

internal sealed record MemberDocument(
    string Node,
    string Stage,
    string? Zone,
    bool Reachable,
    bool Voter,
    int Replicas,
    int Primaries
);

internal sealed record RecoveryDocument(
    string Node,
    string Formation,
    int InSync,
    int Behind,
    int Missing,
    IReadOnlyList<string> Former,
    IReadOnlyDictionary<string, int> Reachable
);

internal sealed record HistoryDocument(IReadOnlyList<DecisionDocument> Events);

internal sealed record DecisionDocument(
    long Version,
    DateTimeOffset At,
    string Kind,
    long? Partition,
    long? Epoch,
    string? From,
    string? To,
    string Reason,
    IReadOnlyList<string> Evidence,
    PhasesDocument? PhasesMs
);

/// <summary>How long each step took, in milliseconds, from the end of the one before.</summary>
internal sealed record PhasesDocument(double? Drained, double? Detected, double? Decided, double? Promoted);

internal sealed record WrittenDocument(long Version, long Epoch, long? Updated = null);

internal sealed record OperationDocument(string Message, long Version = 0);

internal sealed record EventDocument(DateTimeOffset At, string? Node, string? Message);

/// <summary>An event for the log pipeline.</summary>
internal sealed record NewLogEvent(string Id, string Level, string Source, string Message);

internal sealed record LogEventsDocument(IReadOnlyList<LogEventDocument> Events);

internal sealed record LogEventDocument(
    long Number,
    string Id,
    string Level,
    string Source,
    DateTimeOffset Timestamp,
    string Message
);

internal sealed record LogStatusDocument(
    string? Consumer,
    long Epoch,
    long Processed,
    long Duplicates,
    long Lag,
    double? LastGapMs,
    string Source,
    string Store,
    IReadOnlyDictionary<string, string> Circuits,
    IReadOnlyList<LogPartitionDocument> Partitions,
    string? Problem
);

internal sealed record LogPartitionDocument(string Partition, long Offset, long Lag);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, MaxDepth = MapJson.MaxDocumentDepth)]
[JsonSerializable(typeof(NewLogEvent))]
[JsonSerializable(typeof(LogEventsDocument))]
[JsonSerializable(typeof(LogStatusDocument))]
[JsonSerializable(typeof(ClusterDocument))]
[JsonSerializable(typeof(PrimaryDocument))]
[JsonSerializable(typeof(SiteDocument[]))]
[JsonSerializable(typeof(VotersDocument))]
[JsonSerializable(typeof(MembersDocument))]
[JsonSerializable(typeof(RecoveryDocument))]
[JsonSerializable(typeof(HistoryDocument))]
[JsonSerializable(typeof(WrittenDocument))]
[JsonSerializable(typeof(OperationDocument))]
[JsonSerializable(typeof(ProblemDocument))]
[JsonSerializable(typeof(EventDocument))]
[JsonSerializable(typeof(JsonElement))]
[JsonSerializable(typeof(IReadOnlyDictionary<string, string>))]
internal sealed partial class DocumentsContext : JsonSerializerContext
{
    /// <summary>For a terminal or a file, not for a web page: "+" stays "+".</summary>
    public static DocumentsContext Indented { get; } =
        new(
            new(JsonSerializerDefaults.Web)
            {
                Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
                WriteIndented = true,
            }
        );

    /// <inheritdoc cref="Indented"/>
    public static DocumentsContext Compact { get; } =
        new(new(JsonSerializerDefaults.Web) { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });
}
