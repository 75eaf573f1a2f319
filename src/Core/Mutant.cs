namespace Failover.Core;

/// <summary>
/// Deliberate bugs that the tests must catch; tests/simulation/Simulation/MutantTable.cs describes each one. Only the simulator's build
/// can enable them. In a production build every member is always false.
/// </summary>
internal static class Mutant
{
#if MUTANTS
    [ThreadStatic]
    private static string? _active;

    /// <summary>The mutant that is enabled on this thread; null for none.</summary>
    public static string? Active
    {
        get => _active;
        set => _active = value;
    }

    private static bool Is(string name) => _active == name;
#else
    private static bool Is(string _) => false;
#endif

    public static bool EvictEligible => Is("evict-eligible");
    public static bool DropEligible => Is("drop-eligible");
    public static bool BlameStandbys => Is("blame-standbys");
    public static bool ReissueVersions => Is("reissue-versions");
    public static bool ServeUnknownTerm => Is("serve-unknown-term");
    public static bool OvertakeFormerTerm => Is("overtake-former-term");
    public static bool NoFencing => Is("no-fencing");
    public static bool OwnStopTimeout => Is("own-stop-timeout");
    public static bool TrustCommitMark => Is("trust-commit-mark");
    public static bool OwnLeaseTerms => Is("own-lease-terms");
    public static bool ForgetLeaseLimit => Is("forget-lease-limit");
    public static bool KeepDeletedLimits => Is("keep-deleted-limits");
    public static bool FixedLease => Is("fixed-lease");
    public static bool TrustRestartedDisk => Is("trust-restarted-disk");
    public static bool ConfirmEarly => Is("confirm-early");
    public static bool AnyLogWins => Is("any-log-wins");
    public static bool PromoteAnyRun => Is("promote-any-run");
    public static bool PromoteUncompared => Is("promote-uncompared");
    public static bool DiscardContradicted => Is("discard-contradicted");
    public static bool EmptyMajority => Is("empty-majority");
    public static bool AckBeforeStandby => Is("ack-before-standby");
    public static bool KeepVersions => Is("keep-versions");
    public static bool ForgetLongerHold => Is("forget-longer-hold");
    public static bool IgnoreWitnessHolds => Is("ignore-witness-holds");
    public static bool IgnoreRegisterHolds => Is("ignore-register-holds");
    public static bool TrustFirst => Is("trust-first");
    public static bool TrustName => Is("trust-name");
    public static bool TrustNoWitness => Is("trust-no-witness");
    public static bool AnyWitness => Is("any-witness");
    public static bool SwitchWitnessEarly => Is("switch-witness-early");
    public static bool NoBarrier => Is("no-barrier");
    public static bool KeepDivergedTail => Is("keep-diverged-tail");
    public static bool ForgetPromise => Is("forget-promise");
    public static bool TellBeforeSaved => Is("tell-before-saved");
    public static bool VoteWithoutMemory => Is("vote-without-memory");
    public static bool IgnoreGrant => Is("ignore-grant");
    public static bool ForgetPredecessor => Is("forget-predecessor");
    public static bool SkipLeaseWait => Is("skip-succession");
    public static bool CommitInOverlap => Is("commit-in-overlap");
    public static bool StaleRead => Is("stale-read");
    public static bool ForgetSession => Is("forget-session");
    public static bool ForgetEviction => Is("forget-eviction");
    public static bool ServeBeforeCatchUp => Is("serve-before-catch-up");
    public static bool ShrinkBeforeCommit => Is("shrink-before-commit");
    public static bool NaiveVoters => Is("naive-voters");
    public static bool OutdatedVoterConfiguration => Is("outdated-electorate");
    public static bool SettleEarly => Is("settle-early");
    public static bool ExpireEarly => Is("expire-early");
    public static bool MeetAnyone => Is("meet-anyone");
    public static bool HearAnyone => Is("hear-anyone");
    public static bool RaiseEarly => Is("raise-early");
    public static bool IgnoreSiteGrant => Is("ignore-site-grant");
    public static bool ForgetTerm => Is("forget-term");
    public static bool DropTail => Is("drop-tail");
    public static bool DuplicateInBatch => Is("duplicate-in-batch");
    public static bool ReplyBeforeCommit => Is("reply-before-commit");
    public static bool ForgetContinuation => Is("forget-continuation");
    public static bool IgnoreOverlay => Is("ignore-overlay");
    public static bool LogRolledBack => Is("log-rolled-back");
    public static bool DetachEarly => Is("detach-early");
    public static bool KeepDeposedScript => Is("keep-deposed-script");
    public static bool ShortcutWithoutLease => Is("shortcut-without-lease");
    public static bool ReadBeforeApply => Is("read-before-apply");
    public static bool ExpireUnstamped => Is("expire-unstamped");
    public static bool ReadExpired => Is("read-expired");
    public static bool EditExpired => Is("edit-expired");
    public static bool FreezeInOutage => Is("freeze-in-outage");
    public static bool KeepOldClock => Is("keep-old-clock");
    public static bool TrustOwnWallClock => Is("trust-own-wall-clock");
    public static bool StampEarliestWall => Is("stamp-earliest-wall");
    public static bool BridgeLatestWall => Is("bridge-latest-wall");
    public static bool DropEarly => Is("drop-early");
    public static bool PlaceUnchecked => Is("place-unchecked");
    public static bool AddUnplaced => Is("add-unplaced");
    public static bool RetireWithoutTail => Is("retire-without-tail");
    public static bool RemoveVoterEarly => Is("remove-voter-early");
    public static bool RemoveWhileStopping => Is("remove-while-stopping");
    public static bool IgnoreZones => Is("ignore-zones");
    public static bool RecoverOldEpochs => Is("recover-old-epochs");
    public static bool RecoverSameFormation => Is("recover-same-formation");
    public static bool IgnoreDeadline => Is("ignore-deadline");
    public static bool IgnoreDeadlineDrift => Is("ignore-deadline-drift");
    public static bool KeepLateScript => Is("keep-late-script");
    public static bool IgnoreCancellation => Is("ignore-cancellation");
    public static bool ExecuteWhileWithheld => Is("execute-while-withheld");
    public static bool RetryOvertakes => Is("retry-overtakes");
    public static bool TrustAnyRefusal => Is("trust-any-refusal");
    public static bool TakeOverBehind => Is("take-over-behind");
    public static bool SlowByConstant => Is("slow-by-constant");
    public static bool NoSlowBackOff => Is("no-slow-back-off");
    public static bool EvictLastSpare => Is("evict-last-spare");
    public static bool AwaitTimedOut => Is("await-timed-out");
    public static bool SilentSnapshot => Is("silent-snapshot");
    public static bool PromoteIneligible => Is("promote-ineligible");
    public static bool PromoteAlone => Is("promote-alone");
    public static bool ShrinkBeforeServing => Is("shrink-before-serving");
    public static bool UnwaitBeforeLeaving => Is("unwait-before-leaving");
    public static bool JoinBeforeCatchUp => Is("join-before-catch-up");
    public static bool ForgetPendingWrite => Is("forget-pending-write");
    public static bool FollowAnyPrimary => Is("follow-any-primary");
}
