using Failover.Core;
using Failover.Core.Leases;
using Failover.Core.Membership;
using Failover.Core.Replication;
using Failover.Core.Sites;
using Failover.Core.Store;
using Failover.Core.Views;
using Failover.Core.Voting;
using FsCheck;
using FsCheck.Fluent;

namespace Failover.Messages.Tests;

/// <summary>Any value that nodes may say to each other.</summary>
internal static class Arbitrary
{
    /// <summary>Text as it comes in over HTTP: any valid Unicode, the empty one among it.</summary>
    public static readonly Gen<string> Text = Gen.Elements(
            "a",
            "z",
            "0",
            " ",
            "\"",
            "\\",
            "\0",
            "é",
            "中",
            "😀",
            "\ufffd"
        )
        .ListOf()
        .Select(string.Concat);

    /// <summary>Keys and values may be any bytes.</summary>
    public static readonly Gen<Bytes> Data = Gen.OneOf(
        Text.Select(text => new Bytes(text)),
        Gen.Constant(new Bytes(new byte[] { 0xFF, 0, 0xC2, 0x3E }))
    );

    public static readonly Gen<long> Number = Gen.OneOf(
        Gen.Choose(0, 1_000).Select(n => (long)n),
        Gen.Elements(0, long.MaxValue, long.MinValue, -1, int.MaxValue + 1L)
    );

    public static readonly Gen<NodeId> Node = Gen.Elements("a", "b", "app-1", "monitor.1").Select(n => new NodeId(n));

    public static readonly Gen<PartitionId> Partition = Gen.Choose(0, 1_023).Select(n => new PartitionId(n));

    private static readonly Gen<bool> Bool = Gen.Elements(true, false);

    private static readonly Gen<Guid> Guids = ArbMap.Default.GeneratorFor<Guid>();

    private static readonly Gen<Epoch> AnyEpoch = Number.Select(n => new Epoch(n));

    private static readonly Gen<TimeSpan> Duration = Number.Select(n => new TimeSpan(n));

    private static readonly Gen<ReplicaId> Replica =
        from node in Node
        from data in Guids
        select new ReplicaId(node, new DataId(data));

    private static readonly Gen<Position> AnyPosition =
        from epoch in AnyEpoch
        from sequence in Number
        select new Position(epoch, sequence);

    private static readonly Gen<EpochStart> AnyEpochStart =
        from epoch in AnyEpoch
        from first in Number
        select new EpochStart(epoch, first);

    private static readonly Gen<SessionStamp> Stamp =
        from client in Text
        from request in Number
        from completed in Number
        from since in Maybe(AnyPosition)
        select new SessionStamp(client, request, completed, since);

    public static readonly Gen<Command> AnyCommand = Gen.OneOf<Command>(
        from key in Data
        from value in Data
        from version in Maybe(Number)
        from ttl in Duration
        select (Command)new Command.Put(key, value, version, ttl),
        from key in Text
        from version in Maybe(Number)
        select (Command)new Command.Delete(key, version),
        from key in Text
        from amount in Number
        select (Command)new Command.Add(key, amount),
        from entries in Many(Pair(Data, Data))
        select (Command)new Command.Update(entries),
        from expected in Many(Pair(Data, Number))
        from changes in Many(
            from key in Text
            from value in Maybe(Data)
            from ttl in Duration
            select new KeyChange(key, value, ttl)
        )
        select (Command)new Command.Transaction(expected, changes),
        Gen.Constant<Command>(Command.Barrier.Instance)
    );

    private static readonly Gen<CommandResult> Result = Gen.OneOf<CommandResult>(
        Gen.Elements<CommandResult>(
            CommandResult.None.Instance,
            CommandResult.Deleted.Instance,
            CommandResult.NotFound.Instance,
            CommandResult.NotAdded.Instance,
            CommandResult.SessionExpired.Instance
        ),
        from version in Number
        from created in Bool
        select (CommandResult)new CommandResult.Stored(version, created),
        from version in Number
        from count in Gen.Choose(0, 1_000)
        select (CommandResult)new CommandResult.Updated(version, count),
        Number.Select(sum => (CommandResult)new CommandResult.Added(sum)),
        Number.Select(actual => (CommandResult)new CommandResult.VersionMismatch(actual))
    );

    private static readonly Gen<LogEntry> Entry =
        from at in AnyPosition
        from command in AnyCommand
        from stamp in MaybeNull(Stamp)
        select new LogEntry(at, command, stamp);

    private static readonly Gen<KeyValuePair<Bytes, StoredValue>> Stored = Pair(
        Data,
        from json in Data
        from version in Number
        from ttl in Duration
        select new StoredValue(json, version, ttl)
    );

    private static readonly Gen<SessionRecord> Session =
        from client in Text
        from completed in Number
        from used in AnyPosition
        from answers in Many(
            from request in Number
            from fingerprint in Gen.Choose(0, int.MaxValue)
            from result in Result
            select new SessionAnswer(request, (uint)fingerprint, result)
        )
        from floor in AnyPosition
        select new SessionRecord(client, completed, used, answers, floor);

    public static readonly Gen<ReplicaMessage> ToReplica = Gen.OneOf<ReplicaMessage>(
        from epoch in AnyEpoch
        from previous in AnyPosition
        from entries in Many(Entry)
        from commit in Number
        from confirm in Bool
        from run in Maybe(Number.Select(n => new Incarnation(n)))
        select (ReplicaMessage)new ReplicaMessage.Replicate(epoch, previous, entries, commit, confirm) { For = run },
        from epoch in AnyEpoch
        from sender in Replica
        from through in Number
        select (ReplicaMessage)new ReplicaMessage.Ack(epoch, sender, through) { Run = new(through / 2) },
        from epoch in AnyEpoch
        from sender in Replica
        from epochs in Many(AnyEpochStart)
        from last in AnyPosition
        from takesParts in Bool
        select (ReplicaMessage)
            new ReplicaMessage.Attach(epoch, sender, epochs, last)
            {
                TakesParts = takesParts,
                Run = new(last.Sequence / 2),
            },
        from epoch in AnyEpoch
        from parcel in Number
        from length in Gen.Choose(0, 100)
        from offset in Gen.Choose(0, 100)
        from content in Data
        select (ReplicaMessage)new ReplicaMessage.Part(epoch, parcel, length, offset, content),
        from epoch in AnyEpoch
        from sender in Replica
        from parcel in Number
        from held in Gen.Choose(0, 100)
        select (ReplicaMessage)new ReplicaMessage.PartTaken(epoch, sender, parcel, held),
        from epoch in AnyEpoch
        from previous in AnyPosition
        from at in AnyPosition
        from parcel in Number
        from rest in Data
        from commit in Number
        select (ReplicaMessage)new ReplicaMessage.Placed(epoch, previous, at, parcel, rest, commit),
        from epoch in AnyEpoch
        from sender in Replica
        select (ReplicaMessage)new ReplicaMessage.Fenced(epoch, sender),
        from epoch in AnyEpoch
        from at in AnyPosition
        from index in Gen.Choose(0, 100)
        from final in Bool
        from entries in Many(Stored)
        from epochs in Many(AnyEpochStart)
        from sessions in Many(Session)
        select (ReplicaMessage)new ReplicaMessage.SnapshotPart(epoch, at, index, final, entries, epochs, sessions),
        from epoch in AnyEpoch
        from sender in Replica
        from at in AnyPosition
        from index in Gen.Choose(0, 100)
        select (ReplicaMessage)new ReplicaMessage.SnapshotAck(epoch, sender, at, index)
    );

    private static readonly Gen<View> AnyView =
        from epoch in AnyEpoch
        from primary in Replica
        from inSync in Many(Replica)
        from follows in Bool
        from run in Number
        from unclean in Many(AnyEpoch)
        select new View(epoch, primary, inSync)
        {
            Follows = follows,
            PrimaryRun = new(run),
            Unclean = unclean,
            Placement = [.. inSync.Select(replica => replica.Node)],
            PlacedAt = run / 2,
        };

    private static readonly Gen<PhaseTimes> Phases =
        from detected in Gen.Choose(0, 1_000_000)
        from decided in Gen.Choose(0, 1_000_000)
        from promoted in Gen.Choose(0, 1_000_000)
        from drained in Maybe(Gen.Choose(0, 1_000_000))
        select new PhaseTimes(detected / 7.0, decided / 7.0, promoted / 7.0) { Drained = drained / 7.0 };

    private static readonly Gen<HistoryEvent> Happened =
        from version in Number
        from at in Number
        from decider in Node
        from kind in Gen.Elements(Enum.GetValues<DecisionKind>())
        from partition in Maybe(Partition)
        from epoch in AnyEpoch
        from nodes in Gen.Two(Maybe(Node))
        from reason in Text
        from evidence in Many(Text)
        from phases in MaybeNull(Phases)
        select new HistoryEvent(
            version,
            new WallTime(at),
            decider,
            kind,
            partition,
            epoch,
            nodes.Item1,
            nodes.Item2,
            reason,
            evidence,
            phases
        );

    private static readonly Gen<SiteState?> AnySite = Gen.OneOf(
        Gen.Constant((SiteState?)null),
        from name in Node
        from term in Number
        from active in Node
        from pair in Guids
        from grants in Number
        from ceded in Bool
        select new SiteState(name.Value, term, active.Value, new FormationId(pair), grants) { IsCeded = ceded }
    );

    public static readonly Gen<FormationState> State =
        from formation in Guids
        from version in Number
        from voters in Many(Node)
        from views in Many(Pair(Partition, AnyView))
        from paused in Bool
        from maintenance in Many(Node)
        from history in Many(Happened)
        from former in Many(Node)
        from since in Number
        from need in Number
        from site in AnySite
        from level in Gen.Choose(0, 9)
        from signed in Bool
        select new FormationState(
            new FormationId(formation),
            version,
            voters,
            views.DistinctBy(v => v.Key).ToImmutableSortedDictionary(),
            paused,
            [.. maintenance],
            history
        )
        {
            Former = former,
            VotersSince = since,
            LeasesNeed = need,
            Site = site,
            Level = new(level),
            IsSigned = signed,
            Copies = level / 2,
            Members = former
                .Distinct()
                .ToImmutableSortedDictionary(
                    n => n,
                    n => new MemberRecord((MemberStage)(level % 4), n.Value, paused, signed)
                ),
            Limits = voters
                .Distinct()
                .ToImmutableSortedDictionary(v => v, _ => new NodeLimits(new(since), new(need), new(version))),
        };

    private static readonly Gen<Ballot> AnyBallot =
        from round in Gen.Choose(1, 1_000_000)
        from node in Node
        from incarnation in Number
        select new Ballot(round, node, new Incarnation(incarnation));

    /// <summary>No ballot at all is a value, too: it is what an acceptor promises that was never asked.</summary>
    private static readonly Gen<Ballot> BallotOrNone = Gen.OneOf(AnyBallot, Gen.Constant(Ballot.None));

    private static readonly Gen<HeldLease> Held =
        from partition in Partition
        from epoch in AnyEpoch
        from holder in Node
        from remaining in Duration
        select new HeldLease(partition, epoch, holder, remaining);

    public static readonly Gen<RegisterMessage> ToRegister = Gen.OneOf<RegisterMessage>(
        AnyBallot.Select(b => (RegisterMessage)new RegisterMessage.Prepare(b)),
        from ballot in AnyBallot
        from accepted in BallotOrNone
        from state in MaybeNull(State)
        from leases in Many(Held)
        from forgetful in Bool
        select (RegisterMessage)
            new RegisterMessage.Promise(ballot, accepted, state, leases)
            {
                Forgetful = forgetful,
                IsFounded = state is not null,
            },
        from ballot in AnyBallot
        from state in MaybeNull(State)
        select (RegisterMessage)new RegisterMessage.Accept(ballot, state),
        AnyBallot.Select(b => (RegisterMessage)new RegisterMessage.Accepted(b)),
        from ballot in AnyBallot
        from promised in BallotOrNone
        select (RegisterMessage)new RegisterMessage.Conflict(ballot, promised),
        from ballot in AnyBallot
        from retry in Duration
        from holder in Node
        select (RegisterMessage)new RegisterMessage.Leased(ballot, retry, holder)
    );

    public static readonly Gen<AcceptorState> Memory =
        from promised in BallotOrNone
        from accepted in BallotOrNone
        from state in MaybeNull(State)
        from forgetful in Bool
        select new AcceptorState(promised, accepted, state) { Forgetful = forgetful };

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
        from term in Maybe(Number)
        select (Request)new Request.Write(id, partition, command, stamp, term is { } epoch ? new Epoch(epoch) : null),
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
        from result in Result
        from epoch in AnyEpoch
        select (RequestOutcome)new RequestOutcome.Written(result, epoch),
        Maybe(Stored.Select(s => s.Value)).Select(v => (RequestOutcome)new RequestOutcome.ReadOne(v)),
        from epoch in AnyEpoch
        from primary in Node
        select (RequestOutcome)new RequestOutcome.SwitchedOver(epoch, primary),
        from kind in Gen.Elements(Enum.GetValues<RefusalKind>())
        from reason in Text
        select (RequestOutcome)new RequestOutcome.Refused(kind, reason)
    );

    private static readonly Gen<LevelRange> Speaks =
        from oldest in Gen.Choose(0, 9)
        from newest in Gen.Choose(0, 9)
        select new LevelRange(new(oldest), new(newest));

    private static readonly Gen<Objection> AnyObjection =
        from kind in Gen.Elements(Enum.GetValues<ObjectionKind>())
        from detail in Text
        from known in Number
        from isKnown in Bool
        select new Objection(kind, detail, isKnown ? new Incarnation(known) : null);

    private static Gen<Greeting> GreetingOf(NodeInfo info) =>
        from formation in Maybe(Guids)
        from voters in Many(Node)
        from speaks in Speaks
        from flags in Gen.Three(Bool)
        from objection in AnyObjection
        from isRefused in Bool
        select new Greeting(
            new Caller(info.Node, info.Incarnation, info.Address)
            {
                Formation = formation is { } id ? new FormationId(id) : null,
                Voters = voters,
                Speaks = speaks,
                TakesPart = flags.Item1,
                Waits = flags.Item2,
            },
            flags.Item3
        )
        {
            Objection = isRefused ? objection : null,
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
        from greeting in GreetingOf(info)
        select (IWireMessage)new Introduction(info, greeting),
        AnyRequest.Select(r => (IWireMessage)r),
        from id in Number
        from outcome in Outcome
        select (IWireMessage)new Answer(id, outcome),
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
        select (IWireMessage)new StepAside(node, new Epoch(epoch)),
        from node in Node
        from epoch in Number
        select (IWireMessage)new SteppedAside(node, new Epoch(epoch)),
        from epoch in Number
        from serializer in Gen.Choose(-1, 10_000)
        from manifest in Text
        from content in Data
        select (IWireMessage)new ActorMessage(new Epoch(epoch), serializer, manifest, content)
    );

    private static readonly Gen<ReplicaReport> Report =
        from partition in Partition
        from replica in Replica
        from role in Gen.Elements(Enum.GetValues<ReplicaRole>())
        from epoch in AnyEpoch
        from last in AnyPosition
        from commit in Number
        from released in Bool
        from idle in Duration
        from trouble in MaybeNull(Text)
        select new ReplicaReport(partition, replica, role, epoch, last, commit, released, idle, trouble)
        {
            IsUnconfirmed = !released,
            Obstacle = (Obstacle)(commit & 3),
        };

    private static readonly Gen<NodeReport> OfNode =
        from node in Node
        from incarnation in Number
        from formation in Maybe(Guids)
        from version in Number
        from monitoring in Bool
        from replicas in Many(Report)
        from speaks in Speaks
        from signs in Bool
        from stops in Bool
        from stopped in Bool
        from writes in Number
        from time in Duration
        from data in Number
        from figures in MaybeNull(Gen.Constant(new NodeFigures(writes, time, data, data)))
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
            Speaks = speaks,
            Signs = signs,
            IsStopping = stops,
            WasStopped = stopped,
            Figures = figures,
            Timing = signs ? new NodeTiming(TimeSpan.FromSeconds(1), 7, time) : null,
            HasNoVotes = !stops,
            IsInCluster = monitoring,
            Profile = stops
                ? null
                : new(node.Value, signs, monitoring)
                {
                    Copies = signs ? null : 0,
                    MinInSync = 2,
                    AwaitsAdd = stopped,
                },
            Settings = ImmutableSortedDictionary<string, string>.Empty.Add("name", node.Value),
            Alarms = texts,
            Warnings = texts.Add("warning"),
        };

    public static readonly Gen<Heartbeat> Heartbeat =
        from report in OfNode
        from sent in Duration
        from terms in Maybe(Duration.Select(d => new Core.Leases.LeaseTerms(d / 2, d)))
        select new Heartbeat(report, new Instant(sent)) { Terms = terms };

    public static readonly Gen<Votes> Votes =
        from voter in Node
        from sent in Duration
        from answers in Many(
            from partition in Partition
            from epoch in AnyEpoch
            from granted in Bool
            select new LeaseAnswer(partition, epoch, granted)
        )
        from reliance in Maybe(Duration)
        from answered in Maybe(Duration.Select(d => new Instant(d)))
        select new Votes(voter, new Instant(sent), answers)
        {
            Reliance = reliance,
            AnsweredAt = answered,
            Wall = reliance is null ? null : new WallTime(sent.Ticks / 3),
            Run = new(sent.Ticks / 2),
        };

    private static Gen<Request> OfKey(Func<long, PartitionId, string, Request> make) =>
        from id in Number
        from partition in Partition
        from text in Text
        select make(id, partition, text);

    private static Gen<ImmutableArray<T>> Many<T>(Gen<T> one) =>
        Gen.Resize(one, 4).ListOf().Resize(4).Select(items => items.ToImmutableArray());

    private static Gen<KeyValuePair<TKey, TValue>> Pair<TKey, TValue>(Gen<TKey> keys, Gen<TValue> values) =>
        from key in keys
        from value in values
        select KeyValuePair.Create(key, value);

    private static Gen<T?> Maybe<T>(Gen<T> value)
        where T : struct => Gen.OneOf(Gen.Constant<T?>(null), value.Select(v => (T?)v));

    private static Gen<T?> MaybeNull<T>(Gen<T> value)
        where T : class => Gen.OneOf(Gen.Constant<T?>(null), value.Select(v => (T?)v));
}
