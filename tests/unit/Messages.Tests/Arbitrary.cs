using Failover.Core;
using Failover.Core.Application;
using Failover.Core.Consensus;
using Failover.Core.Detection;
using Failover.Core.Leases;
using Failover.Core.Membership;
using Failover.Core.Replication;
using Failover.Core.Store;
using Failover.Core.Voting;
using FsCheck;
using FsCheck.Fluent;
using static Failover.Messages.Tests.ArbitraryRegister;
using static Failover.Messages.Tests.ArbitraryReplication;
using static Failover.Messages.Tests.ArbitraryValues;

namespace Failover.Messages.Tests;

/// <summary>Generators of wire messages, heartbeats and votes.</summary>
internal static class Arbitrary
{
    private static readonly Gen<NodeInfo> Info =
        from node in Node
        from incarnation in Number
        from roles in Many(Gen.Elements(NodeInfo.DataRole, NodeInfo.MonitorRole))
        from texts in Gen.Four(Text)
        from redis in Text
        from port in Gen.Choose(0, 65_535)
        from uid in Gen.Elements(0, 1, -1, int.MinValue, int.MaxValue)
        select new NodeInfo(
            node,
            new Incarnation(incarnation),
            roles,
            texts.Item1,
            texts.Item2,
            texts.Item3,
            port,
            texts.Item4
        )
        {
            Uid = uid,
            Redis = redis,
        };

    private static readonly Gen<Request> AnyRequest = Gen.OneOf<Request>(
        from id in Number
        from partition in Partition
        from command in AnyCommand
        from stamp in MaybeNull(Stamp)
        from term in Maybe(Number.Zip(Gen.Choose(0, 1), (epoch, offset) => (epoch, offset)))
        from deadline in Maybe(Number.Zip(Duration, (run, at) => new RequestDeadline(new(run), new(at))))
        from isAbandoned in Bool
        select (Request)
            new Request.Write(id, partition, command, stamp)
            {
                Term = term is var (epoch, offset) ? new(new(partition.Value + offset), new(epoch)) : null,
                Deadline = deadline,
                IsAbandoned = isAbandoned,
            },
        OfKey((id, partition, key) => new Request.Read(id, partition, key)),
        OfKey((id, partition, key) => new Request.Peek(id, partition, key)),
        OfKey((id, partition, _) => new Request.ReadMap(id, partition)),
        OfKey((id, partition, _) => new Request.CopyMap(id, partition)),
        from to in Maybe(Node)
        from automatic in Bool
        from request in OfKey(
            (id, partition, reason) =>
                new Request.Switchover(id, partition, to, reason)
                {
                    IsAutomatic = automatic,
                    Evidence = automatic ? [reason, "exit 1"] : [],
                }
        )
        select request
    );

    private static readonly Gen<RequestOutcome> Outcome = Gen.OneOf<RequestOutcome>(
        Gen.Constant<RequestOutcome>(RequestOutcome.NotPrimary.Instance),
        from result in AnyResult
        from epoch in AnyEpoch
        select (RequestOutcome)new RequestOutcome.Written(result, epoch),
        Maybe(Stored.Select(s => s.Value)).Select(v => (RequestOutcome)new RequestOutcome.ReadOne(v)),
        from epoch in AnyEpoch
        from primary in Node
        select (RequestOutcome)new RequestOutcome.SwitchedOver(epoch, primary),
        from node in Node
        from run in Number
        from now in Duration
        select (RequestOutcome)new RequestOutcome.Expired(node, new(run), new(now)),
        from kind in Gen.Elements(Enum.GetValues<RefusalKind>())
        from reason in Text
        select (RequestOutcome)new RequestOutcome.Refused(kind, reason)
    );

    private static readonly Gen<ProtocolLevelRange> SupportedLevels =
        from oldest in Gen.Choose(0, 9)
        from newest in Gen.Choose(0, 9)
        select new ProtocolLevelRange(new(oldest), new(newest));

    private static readonly Gen<Rejection> AnyRejection =
        from kind in Gen.Elements(Enum.GetValues<RejectionKind>())
        from detail in Text
        from known in Number
        from isKnown in Bool
        select new Rejection(kind, detail, isKnown ? new Incarnation(known) : null);

    private static Gen<Handshake> HandshakeOf(NodeInfo info) =>
        from formation in Maybe(Guids)
        from voters in Many(Node)
        from supportedLevels in SupportedLevels
        from flags in Gen.Three(Bool)
        from rejection in AnyRejection
        from isRefused in Bool
        select new Handshake(
            new PeerIdentity(info.Node, info.Incarnation, info.Address)
            {
                Formation = formation is { } id ? new FormationId(id) : null,
                Voters = voters,
                SupportedLevels = supportedLevels,
                IsAdmitted = flags.Item1,
                Waits = flags.Item2,
            },
            flags.Item3
        )
        {
            Rejection = isRefused ? rejection : null,
        };

    public static readonly Gen<IWireMessage> Message = Gen.OneOf<IWireMessage>(
        from partition in Partition
        from node in Node
        from message in ToReplica
        select (IWireMessage)new ReplicaEnvelope(partition, node, message),
        from node in Node
        from message in ToRegister
        select (IWireMessage)new RegisterEnvelope(node, message),
        from info in Info
        from handshake in HandshakeOf(info)
        select (IWireMessage)new HandshakeMessage(info, handshake),
        AnyRequest.Select(r => (IWireMessage)r),
        from id in Number
        from outcome in Outcome
        select (IWireMessage)new Response(id, outcome),
        from id in Number
        from entries in Many(Stored)
        from final in Bool
        select (IWireMessage)new MapPart(id, entries, final),
        from id in Number
        from length in Gen.Choose(0, 100)
        from content in Data
        select (IWireMessage)new RequestPart(id, length, content.Memory),
        Number.Select(id => (IWireMessage)new NextPart(id)),
        from node in Node
        from epoch in Number
        select (IWireMessage)new Demote(node, new Epoch(epoch)),
        from node in Node
        from epoch in Number
        select (IWireMessage)new Demoted(node, new Epoch(epoch)),
        Node.Select(node => (IWireMessage)new Reinit(node)),
        from epoch in Number
        from serializer in Gen.Choose(-1, 10_000)
        from manifest in Text
        from content in Data
        from origin in Maybe(Node)
        from isReturned in Bool
        select (IWireMessage)
            new ActorMessage(new Epoch(epoch), serializer, manifest, content)
            {
                Origin = origin,
                IsReturned = isReturned,
            },
        from partition in Gen.Choose(0, 1_023)
        from epoch in Number
        from origin in Node
        from result in Gen.Elements(Enum.GetValues<FlushResult>())
        select (IWireMessage)new ActorFlush(new(partition), new(epoch), origin, result)
    );

    private static readonly Gen<ReplicaReport> Report =
        from partition in Partition
        from replica in AnyReplica
        from role in Gen.Elements(Enum.GetValues<ReplicaRole>())
        from epoch in AnyEpoch
        from last in AnyPosition
        from commit in Number
        from released in Bool
        from idle in Duration
        from fault in MaybeNull(Text)
        select new ReplicaReport(partition, replica, role, epoch, last, commit, released, idle, fault)
        {
            IsUnconfirmed = !released,
            Unavailability = (UnavailabilityCause)(commit & 3),
        };

    private static readonly Gen<NodeReport> OfNode =
        from node in Node
        from incarnation in Number
        from formation in Maybe(Guids)
        from version in Number
        from monitoring in Bool
        from replicas in Many(Report)
        from supportedLevels in SupportedLevels
        from signs in Bool
        from stops in Bool
        from stopped in Bool
        from writes in Number
        from time in Duration
        from data in Number
        from figures in MaybeNull(Gen.Constant(new NodeCounters(writes, time, data, data)))
        from texts in Many(Text)
        select new NodeReport(
            node,
            new Incarnation(incarnation),
            formation is { } id ? new FormationId(id) : null,
            version,
            monitoring,
            replicas
        )
        {
            SupportedLevels = supportedLevels,
            Signs = signs,
            IsStopping = stops,
            WasStopped = stopped,
            Counters = figures,
            Timing = signs ? new NodeTiming(TimeSpan.FromSeconds(1), 7, time) : null,
            HasNoVotes = !stops,
            SyncTime = time,
            HasCluster = monitoring,
            RequestsLinkCheck = stops,
            WorkingLinks = [.. texts.Select(text => new NodeId(text))],
            Profile = stops
                ? null
                : new(node.Value, signs, monitoring)
                {
                    Copies = signs ? null : 0,
                    MinInSync = 2,
                    AwaitsAdd = stopped,
                },
            Settings = ImmutableSortedDictionary<string, string>.Empty.Add("name", node.Value),
            Registrations = signs
                ? null
                : texts.Select((text, i) => new Registration((RegistrationKind)(i % 3), text)).ToArray(),
            Application = signs
                ? null
                : new(
                    new(ServerRole.Primary, stopped ? null : texts.Length)
                    {
                        IsPromotable = stopped,
                        IsSynchronous = !stopped,
                        Standbys = [new(node, 7)],
                    },
                    stopped ? null : new(new(3), [node], 9),
                    new(4),
                    TermState.Serving
                ),
            Alarms = texts,
            Warnings = texts.Add("warning"),
        };

    public static readonly Gen<Heartbeat> Heartbeat =
        from report in OfNode
        from sent in Duration
        from terms in Duration.Select(d => new Core.Leases.LeaseTerms(d / 2, d))
        from latency in MaybeNull(
            from sync in Maybe(Duration)
            from paused in Duration
            from acks in Many(Node.Zip(Duration, (node, mean) => new AckDelay(node, mean)))
            select new LatencyReport(sync, paused, [.. acks.DistinctBy(ack => ack.Follower)]) { AddedDelay = sync / 2 }
        )
        select new Heartbeat(report, new Instant(sent)) { Terms = terms, Latency = latency };

    public static readonly Gen<LeaseResponses> Votes =
        from voter in Node
        from sent in Duration
        from answers in Many(
            from partition in Partition
            from epoch in AnyEpoch
            from granted in Bool
            from predecessor in Maybe(Duration)
            select new LeaseAnswer(partition, epoch, granted) { PredecessorEndsIn = predecessor }
        )
        from validFor in Maybe(Duration)
        from answered in Maybe(Duration.Select(d => new Instant(d)))
        select new LeaseResponses(voter, new Instant(sent), answers)
        {
            ValidFor = validFor ?? TimeSpan.Zero,
            AnsweredAt = answered,
            Wall = validFor is null ? null : new WallTime(sent.Ticks / 3),
            Run = new(sent.Ticks / 2),
        };

    private static Gen<Request> OfKey(Func<long, PartitionId, string, Request> make) =>
        from id in Number
        from partition in Partition
        from text in Text
        select make(id, partition, text);
}
