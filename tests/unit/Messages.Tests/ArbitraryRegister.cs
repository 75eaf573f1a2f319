using Failover.Core;
using Failover.Core.Consensus;
using Failover.Core.Membership;
using Failover.Core.Sites;
using Failover.Core.Store;
using FsCheck;
using FsCheck.Fluent;
using static Failover.Messages.Tests.ArbitraryValues;

namespace Failover.Messages.Tests;

/// <summary>Generators of the register's state and messages.</summary>
internal static class ArbitraryRegister
{
    private static readonly Gen<View> AnyView =
        from epoch in AnyEpoch
        from primary in AnyReplica
        from inSync in Many(AnyReplica)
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
            Floor = new(run / 3),
            WritableFrom = new(run / 4),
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
        from policy in Node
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
            policy,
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
        from previous in Many(Node)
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
            Previous = previous,
            VotersSince = since,
            LeasesNeed = need,
            Site = site,
            Level = new(level),
            IsSigned = signed,
            Copies = level / 2,
            Members = previous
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
        from mayOverlap in Bool
        select new HeldLease(partition, epoch, holder, remaining) { MayOverlap = mayOverlap };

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
                IsBootstrapped = state is not null,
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
}
