using System.Buffers.Binary;
using Failover.Core.Consensus;
using Failover.Core.Detection;
using Failover.Core.Leases;
using Failover.Core.Membership;
using Failover.Core.Memory;
using Failover.Core.Replication;
using Failover.Core.Voting;
using Failover.Messages.Wire;
using Google.Protobuf;

namespace Failover.Messages;

/// <summary>Frames on a heartbeat connection: a 4-byte big-endian length, then that many bytes of protobuf.</summary>
internal static class HeartbeatCodec
{
    public const int HeaderBytes = 4;

    /// <summary>Far above any heartbeat, so a longer frame is invalid. A message between two voters may exceed it.</summary>
    public const int MaxFrameBytes = 1 << 20;

    private static readonly MemoryUse[] MemoryUses = Enum.GetValues<MemoryUse>();

    /// <summary>Skips the authentication trailer, which is an unknown field.</summary>
    private static readonly MessageParser<HeartbeatFramePb> Parser = HeartbeatFramePb.Parser.WithDiscardUnknownFields(
        true
    );

    /// <summary>Encodes a length-prefixed frame.</summary>
    public static byte[] Encode(Heartbeat heartbeat) => Encode(heartbeat, null);

    /// <param name="known">The receiver's <see cref="DeltaBaseline"/>; null to send everything.</param>
    internal static byte[] Encode(Heartbeat heartbeat, Heartbeat? known)
    {
        var wire = new HeartbeatPb
        {
            SentAtTicks = heartbeat.SentAt.SinceStart.Ticks,
            Terms = new()
            {
                ValidForTicks = heartbeat.Terms.ValidFor.Ticks,
                DurationTicks = heartbeat.Terms.Duration.Ticks,
            },
            Latency = heartbeat.Latency is { } latency ? ToWire(latency) : null,
        };
        if (heartbeat.Report == known?.Report)
            (wire.RepeatedBy, wire.BaseTicks) = (known.Report.Incarnation.Value, known.SentAt.SinceStart.Ticks);
        else
            AddReport(wire, heartbeat.Report, known);
        return Encode(new HeartbeatFramePb { Heartbeat = wire });
    }

    /// <inheritdoc cref="Encode(Heartbeat)"/>
    public static byte[] Encode(LeaseResponses responses) => Encode(responses, null);

    /// <inheritdoc cref="Encode(Heartbeat, Heartbeat)"/>
    internal static byte[] Encode(LeaseResponses responses, LeaseResponses? known)
    {
        var wire = new LeaseResponsesPb
        {
            Voter = responses.Voter.Value,
            Run = responses.Run.Value,
            SentAtTicks = responses.SentAt.SinceStart.Ticks,
        };
        if (responses.ValidFor != TimeSpan.Zero)
            wire.ValidForTicks = responses.ValidFor.Ticks;
        if (responses.Wall is { } wall)
            wire.WallMilliseconds = wall.UnixMilliseconds;
        if (responses.AnsweredAt is { } answeredAt)
            wire.AnsweredAtTicks = answeredAt.SinceStart.Ticks;
        if (known is not null && known.Answers.SequenceEqual(responses.Answers))
            wire.BaseTicks = known.SentAt.SinceStart.Ticks;
        foreach (var answer in wire.HasBaseTicks ? [] : responses.Answers)
            wire.Answers.Add(ToWire(answer));
        return Encode(new HeartbeatFramePb { Responses = wire });
    }

    /// <inheritdoc cref="Encode(Heartbeat)"/>
    public static byte[] Encode(RegisterEnvelope envelope) =>
        Encode(new HeartbeatFramePb { Register = RegisterCodec.ToWire(envelope) });

    /// <summary>The message kind in a frame's authentication trailer.</summary>
    private const byte Kind = (byte)'P';

    /// <summary>Appends an authentication trailer for one receiver.</summary>
    public static byte[] Sign(byte[] frame, MessageAuthenticator authenticator, ProcessId to)
    {
        var signedFrame = authenticator.Sign(Kind, frame.AsSpan(HeaderBytes), to, HeaderBytes);
        BinaryPrimitives.WriteInt32BigEndian(signedFrame, signedFrame.Length - HeaderBytes);
        return signedFrame;
    }

    /// <summary>Whether the frame has a valid signature for this receiver, or needs none.</summary>
    public static bool IsTrusted(ReadOnlySpan<byte> body, MessageAuthenticator authenticator) =>
        authenticator.Trusts(body, Kind);

    /// <summary>Whether the frame comes from an admitted peer, which votes on the formation state require.</summary>
    public static bool IsAccepted(ReadOnlySpan<byte> body, MessageAuthenticator authenticator) =>
        authenticator.Accepts(body, Kind);

    /// <returns>A <see cref="Heartbeat"/>, <see cref="LeaseResponses"/> or a <see cref="RegisterEnvelope"/>.</returns>
    /// <exception cref="InvalidDataException">The bytes are not a frame.</exception>
    public static object Decode(ReadOnlySpan<byte> body) => Decode(body, new DeltaBaseline());

    /// <param name="known">The state received on the connection so far.</param>
    internal static object Decode(ReadOnlySpan<byte> body, DeltaBaseline known)
    {
        try
        {
            var wire = Parser.ParseFrom(body);
            return wire.FrameCase switch
            {
                HeartbeatFramePb.FrameOneofCase.Heartbeat => new Heartbeat(
                    ReportOf(wire.Heartbeat, known),
                    At(wire.Heartbeat.SentAtTicks)
                )
                {
                    Terms = wire.Heartbeat.Terms is { } terms
                        ? new LeaseTerms(new(terms.ValidForTicks), new(terms.DurationTicks))
                        : throw new InvalidDataException("the heartbeat has no lease terms"),
                    Latency = wire.Heartbeat.Latency is { } latency ? FromWire(latency) : null,
                },
                HeartbeatFramePb.FrameOneofCase.Responses => new LeaseResponses(
                    new(wire.Responses.Voter),
                    At(wire.Responses.SentAtTicks),
                    wire.Responses.HasBaseTicks
                        ? known.AnswersOf(
                            ProcessId.Of(new(wire.Responses.Voter), new(wire.Responses.Run)),
                            At(wire.Responses.BaseTicks)
                        )
                        : [.. wire.Responses.Answers.Select(FromWire)]
                )
                {
                    Run = new(wire.Responses.Run),
                    Wall = wire.Responses.HasWallMilliseconds ? new WallTime(wire.Responses.WallMilliseconds) : null,
                    ValidFor = new TimeSpan(wire.Responses.ValidForTicks),
                    AnsweredAt = wire.Responses.HasAnsweredAtTicks ? At(wire.Responses.AnsweredAtTicks) : null,
                },
                HeartbeatFramePb.FrameOneofCase.Register => RegisterCodec.FromWire(wire.Register),
                _ => throw new InvalidDataException("unknown probe frame kind"),
            };
        }
        catch (Exception malformed)
            when (malformed is InvalidProtocolBufferException or ArgumentException or NullReferenceException)
        {
            // A missing required field surfaces as null.
            throw new InvalidDataException($"malformed probe frame: {malformed.Message}", malformed);
        }
    }

    private static void AddReport(HeartbeatPb wire, NodeReport report, Heartbeat? known)
    {
        if (known is null || DeltaBaseline.Changes(known.Report.Replicas, report.Replicas) is not { } changed)
        {
            wire.Report = ToWire(report, hasShares: true);
            return;
        }

        // The shares change once a second and the settings and registrations never. Together they would be most of each frame.
        var hasShares = !ReferenceEquals(report.Counters?.Memory, known.Report.Counters?.Memory);
        var knowsSettings = report.Settings == known.Report.Settings;
        var settings = knowsSettings ? report.Settings.Clear() : report.Settings;
        var registrations = ReferenceEquals(report.Registrations, known.Report.Registrations)
            ? null
            : report.Registrations;
        wire.Report = ToWire(
            report with
            {
                Replicas = changed,
                Settings = settings,
                Registrations = registrations,
            },
            hasShares
        );
        wire.BaseTicks = known.SentAt.SinceStart.Ticks;
    }

    private static NodeReport ReportOf(HeartbeatPb wire, DeltaBaseline known) =>
        !wire.HasBaseTicks ? FromWire(wire.Report)
        : wire.HasRepeatedBy ? known.Repeat(new(wire.RepeatedBy), At(wire.BaseTicks))
        : known.Complete(FromWire(wire.Report), At(wire.BaseTicks));

    private static byte[] Encode(HeartbeatFramePb frame)
    {
        var bytes = new byte[HeaderBytes + frame.CalculateSize()];
        BinaryPrimitives.WriteInt32BigEndian(bytes, bytes.Length - HeaderBytes);
        frame.WriteTo(bytes.AsSpan(HeaderBytes));
        return bytes;
    }

    private static Instant At(long ticks) => new(new TimeSpan(ticks));

    private static LeaseAnswerPb ToWire(LeaseAnswer answer)
    {
        var wire = new LeaseAnswerPb
        {
            Partition = answer.Partition.Value,
            Epoch = answer.Epoch.Value,
            Granted = answer.Granted,
        };
        if (answer.PredecessorEndsIn is { } remaining)
            wire.PredecessorTicks = remaining.Ticks;
        return wire;
    }

    private static LeaseAnswer FromWire(LeaseAnswerPb wire) =>
        new(new(wire.Partition), new(wire.Epoch), wire.Granted)
        {
            PredecessorEndsIn = wire.HasPredecessorTicks ? new TimeSpan(wire.PredecessorTicks) : null,
        };

    private static LatencyPb ToWire(LatencyReport report)
    {
        var wire = new LatencyPb { PausedTicks = report.Paused.Ticks };
        if (report.Sync is { } sync)
            wire.SyncTicks = sync.Ticks;
        if (report.AddedDelay is { } added)
            wire.AddedDelayTicks = added.Ticks;
        foreach (var (follower, mean) in report.Acks)
            wire.AckTicks[follower.Value] = mean.Ticks;
        return wire;
    }

    private static LatencyReport FromWire(LatencyPb wire) =>
        new(
            wire.HasSyncTicks ? new TimeSpan(wire.SyncTicks) : null,
            new TimeSpan(wire.PausedTicks),
            wire.AckTicks.Count == 0 ? [] : [.. wire.AckTicks.Select(ack => new AckDelay(new(ack.Key), new(ack.Value)))]
        )
        {
            AddedDelay = wire.HasAddedDelayTicks ? new TimeSpan(wire.AddedDelayTicks) : null,
        };

    private static NodeReportPb ToWire(NodeReport report, bool hasShares)
    {
        var wire = new NodeReportPb
        {
            Node = report.Node.Value,
            Incarnation = report.Incarnation.Value,
            Version = report.Version,
            Monitoring = report.Monitoring,
            OldestLevel = report.SupportedLevels.Oldest.Value,
            NewestLevel = report.SupportedLevels.Newest.Value,
            Signs = report.Signs,
            Stopping = report.IsStopping,
            WasStopped = report.WasStopped,
            NoVotes = report.HasNoVotes,
            SyncTicks = report.SyncTime.Ticks,
            DataLimit = report.DataLimit,
            Profile = MemberCodec.ToWire(report.Profile),
            Application = report.Application is { } application ? ApplicationCodec.ToWire(application) : null,
            InCluster = report.HasCluster,
            RequestsLinkCheck = report.RequestsLinkCheck,
        };
        // Most heartbeats have none of these, and enumerating them would allocate.
        if (!report.Settings.IsEmpty)
            wire.Settings.Add(report.Settings);
        if (report.Registrations is { } registrations)
            wire.Registrations = new()
            {
                All = { registrations.Select(r => new RegistrationPb { Kind = (int)r.Kind, Name = r.Name }) },
            };
        foreach (var peer in report.WorkingLinks)
            wire.WorkingLinks.Add(peer.Value);
        foreach (var alarm in report.Alarms)
            wire.Alarms.Add(alarm);
        foreach (var warning in report.Warnings)
            wire.Warnings.Add(warning);
        if (report.Timing is { } timing)
            wire.Timing = new NodeTimingPb
            {
                IntervalTicks = timing.Interval.Ticks,
                Misses = timing.Misses,
                HungAfterTicks = timing.HungAfter.Ticks,
            };
        if (report.Formation is { } formation)
            wire.Formation = CommandCodec.ToWire(formation.Value);
        if (report.Counters is { } counters)
            wire.Counters = new NodeCountersPb
            {
                Writes = counters.Writes,
                WriteTicks = counters.WriteTime.Ticks,
                Data = counters.Data,
                MaxData = counters.MaxData,
            };
        foreach (var share in (hasShares ? report.Counters?.Memory : null) ?? [])
        {
            wire.Counters.MemoryKib.Add(share.Used >> 10);
            wire.Counters.MemoryKib.Add(share.Limit >> 10);
        }

        foreach (var replica in report.Replicas)
            wire.Replicas.Add(ToWire(replica));
        return wire;
    }

    private static NodeReport FromWire(NodeReportPb wire) =>
        new(
            new(wire.Node),
            new(wire.Incarnation),
            wire.Formation.IsEmpty ? null : new FormationId(CommandCodec.FromWire(wire.Formation)),
            wire.Version,
            wire.Monitoring,
            wire.Replicas.Count == 0 ? [] : [.. wire.Replicas.Select(FromWire)]
        )
        {
            SupportedLevels = new(new(wire.OldestLevel), new(wire.NewestLevel)),
            Signs = wire.Signs,
            IsStopping = wire.Stopping,
            WasStopped = wire.WasStopped,
            HasNoVotes = wire.NoVotes,
            SyncTime = new TimeSpan(wire.SyncTicks),
            DataLimit = wire.DataLimit,
            Profile = MemberCodec.FromWire(wire.Profile),
            Application = wire.Application is { } application ? ApplicationCodec.FromWire(application) : null,
            HasCluster = wire.InCluster,
            RequestsLinkCheck = wire.RequestsLinkCheck,
            WorkingLinks = wire.WorkingLinks.Count == 0 ? [] : [.. wire.WorkingLinks.Select(peer => new NodeId(peer))],
            Settings =
                wire.Settings.Count == 0
                    ? ImmutableSortedDictionary<string, string>.Empty
                    : wire.Settings.ToImmutableSortedDictionary(),
            Registrations = wire
                .Registrations?.All.Select(r => new Registration((RegistrationKind)r.Kind, r.Name))
                .ToArray(),
            Alarms = wire.Alarms.Count == 0 ? [] : [.. wire.Alarms],
            Warnings = wire.Warnings.Count == 0 ? [] : [.. wire.Warnings],
            Timing = wire.Timing is { IntervalTicks: > 0, Misses: > 0 } timing
                ? new NodeTiming(new(timing.IntervalTicks), timing.Misses, new(timing.HungAfterTicks))
                : null,
            Counters = wire.Counters is { } counters
                ? new NodeCounters(counters.Writes, new TimeSpan(counters.WriteTicks), counters.Data, counters.MaxData)
                {
                    Memory = SharesOf(counters.MemoryKib),
                }
                : null,
        };

    /// <summary>Shares that a later release has added are ignored.</summary>
    private static MemoryShare[]? SharesOf(Google.Protobuf.Collections.RepeatedField<long> kib)
    {
        if (kib.Count == 0)
            return null;
        var shares = new MemoryShare[Math.Min(MemoryUses.Length, kib.Count / 2)];
        for (var i = 0; i < shares.Length; i++)
            shares[i] = new(MemoryUses[i], kib[2 * i] << 10, kib[(2 * i) + 1] << 10);
        return shares;
    }

    private static ReplicaReportPb ToWire(ReplicaReport report)
    {
        var wire = new ReplicaReportPb
        {
            Partition = report.Partition.Value,
            Replica = CommandCodec.ToWire(report.Replica),
            Role = (int)report.Role,
            Epoch = report.Epoch.Value,
            Last = CommandCodec.ToWire(report.Last),
            Commit = report.Commit,
            Released = report.Released,
            IdleTicks = report.Idle.Ticks,
            Unconfirmed = report.IsUnconfirmed,
            Unavailability = (int)report.Unavailability,
            Size = report.Size,
        };
        if (report.Fault is { } fault)
            wire.Fault = fault;
        return wire;
    }

    private static ReplicaReport FromWire(ReplicaReportPb wire) =>
        new(
            new(wire.Partition),
            CommandCodec.FromWire(wire.Replica),
            (ReplicaRole)wire.Role,
            new(wire.Epoch),
            CommandCodec.FromWire(wire.Last),
            wire.Commit,
            wire.Released,
            new(wire.IdleTicks),
            wire.HasFault ? wire.Fault : null
        )
        {
            IsUnconfirmed = wire.Unconfirmed,
            Unavailability = (UnavailabilityCause)wire.Unavailability,
            Size = wire.Size,
        };
}
