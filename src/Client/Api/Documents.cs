using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Failover.Client.Api;

/// <summary>The fields of <c>GET /cluster</c> that this program reads; unknown fields are ignored.</summary>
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

/// <summary>The status that one of two sites reports.</summary>
/// <param name="Following">The site that it replicates from; null if it is active, or has had no contact with the other yet.</param>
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

/// <summary>A primary's response to <c>GET /primary</c>. <c>GET /readiness</c> returns the same without the epoch.</summary>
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

/// <summary>The duration of each phase in milliseconds, from the end of the previous one.</summary>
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
    /// <summary>Relaxed escaping, for a terminal or a file rather than HTML: "+" stays "+".</summary>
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
