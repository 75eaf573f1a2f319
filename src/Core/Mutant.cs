namespace Failover.Core;

/// <summary>
/// Deliberate mistakes by which the simulator proves that it would notice them. A production build has none: every
/// member is constantly false there, and the compiler drops what it guards.
/// </summary>
internal static class Mutant
{
#if MUTANTS
    [ThreadStatic]
    private static string? _active;

    /// <summary>The mistake that this thread makes; null for none.</summary>
    public static string? Active
    {
        get => _active;
        set => _active = value;
    }

    public static readonly string[] All =
    [
        "no-fencing",
        "own-stop-timeout",
        "trust-commit-mark",
        "own-lease-terms",
        "forget-lease-limit",
        "fixed-lease",
        "trust-restarted-disk",
        "confirm-early",
        "any-log-wins",
        "promote-any-run",
        "discard-contradicted",
        "empty-majority",
        "ack-before-standby",
        "no-barrier",
        "keep-versions",
        "keep-diverged-tail",
        "forget-promise",
        "tell-before-saved",
        "vote-without-memory",
        "ignore-grant",
        "stale-read",
        "forget-session",
        "forget-eviction",
        "serve-before-catch-up",
        "shrink-before-commit",
        "naive-voters",
        "outdated-electorate",
        "settle-early",
        "expire-early",
        "meet-anyone",
        "hear-anyone",
        "raise-early",
    ];

    /// <summary>Those that only the simulation of two sites can notice.</summary>
    public static readonly string[] OfSites =
    [
        "ignore-site-grant",
        "forget-term",
        "switch-witness-early",
        "any-witness",
        "trust-no-witness",
        "trust-name",
        "trust-first",
        "ignore-register-holds",
        "ignore-witness-holds",
        "forget-longer-hold",
        "drop-tail",
    ];

    public static bool NoFencing => _active == "no-fencing";
    public static bool OwnStopTimeout => _active == "own-stop-timeout";
    public static bool TrustCommitMark => _active == "trust-commit-mark";
    public static bool OwnLeaseTerms => _active == "own-lease-terms";
    public static bool ForgetLeaseLimit => _active == "forget-lease-limit";
    public static bool FixedLease => _active == "fixed-lease";
    public static bool TrustRestartedDisk => _active == "trust-restarted-disk";
    public static bool ConfirmEarly => _active == "confirm-early";
    public static bool AnyLogWins => _active == "any-log-wins";
    public static bool PromoteAnyRun => _active == "promote-any-run";
    public static bool DiscardContradicted => _active == "discard-contradicted";
    public static bool EmptyMajority => _active == "empty-majority";
    public static bool AckBeforeStandby => _active == "ack-before-standby";
    public static bool KeepVersions => _active == "keep-versions";
    public static bool ForgetLongerHold => _active == "forget-longer-hold";
    public static bool IgnoreWitnessHolds => _active == "ignore-witness-holds";
    public static bool IgnoreRegisterHolds => _active == "ignore-register-holds";
    public static bool TrustFirst => _active == "trust-first";
    public static bool TrustName => _active == "trust-name";
    public static bool TrustNoWitness => _active == "trust-no-witness";
    public static bool AnyWitness => _active == "any-witness";
    public static bool SwitchWitnessEarly => _active == "switch-witness-early";
    public static bool NoBarrier => _active == "no-barrier";
    public static bool KeepDivergedTail => _active == "keep-diverged-tail";
    public static bool ForgetPromise => _active == "forget-promise";
    public static bool TellBeforeSaved => _active == "tell-before-saved";
    public static bool VoteWithoutMemory => _active == "vote-without-memory";
    public static bool IgnoreGrant => _active == "ignore-grant";
    public static bool StaleRead => _active == "stale-read";
    public static bool ForgetSession => _active == "forget-session";
    public static bool ForgetEviction => _active == "forget-eviction";
    public static bool ServeBeforeCatchUp => _active == "serve-before-catch-up";
    public static bool ShrinkBeforeCommit => _active == "shrink-before-commit";
    public static bool NaiveVoters => _active == "naive-voters";
    public static bool OutdatedElectorate => _active == "outdated-electorate";
    public static bool SettleEarly => _active == "settle-early";
    public static bool ExpireEarly => _active == "expire-early";
    public static bool MeetAnyone => _active == "meet-anyone";
    public static bool HearAnyone => _active == "hear-anyone";
    public static bool RaiseEarly => _active == "raise-early";
    public static bool IgnoreSiteGrant => _active == "ignore-site-grant";
    public static bool ForgetTerm => _active == "forget-term";
    public static bool DropTail => _active == "drop-tail";
#else
    public static bool NoFencing => false;
    public static bool OwnStopTimeout => false;
    public static bool TrustCommitMark => false;
    public static bool OwnLeaseTerms => false;
    public static bool ForgetLeaseLimit => false;
    public static bool FixedLease => false;
    public static bool TrustRestartedDisk => false;
    public static bool ConfirmEarly => false;
    public static bool AnyLogWins => false;
    public static bool PromoteAnyRun => false;
    public static bool DiscardContradicted => false;
    public static bool EmptyMajority => false;
    public static bool AckBeforeStandby => false;
    public static bool KeepVersions => false;
    public static bool ForgetLongerHold => false;
    public static bool IgnoreWitnessHolds => false;
    public static bool IgnoreRegisterHolds => false;
    public static bool TrustFirst => false;
    public static bool TrustName => false;
    public static bool TrustNoWitness => false;
    public static bool AnyWitness => false;
    public static bool SwitchWitnessEarly => false;
    public static bool NoBarrier => false;
    public static bool KeepDivergedTail => false;
    public static bool ForgetPromise => false;
    public static bool TellBeforeSaved => false;
    public static bool VoteWithoutMemory => false;
    public static bool IgnoreGrant => false;
    public static bool StaleRead => false;
    public static bool ForgetSession => false;
    public static bool ForgetEviction => false;
    public static bool ServeBeforeCatchUp => false;
    public static bool ShrinkBeforeCommit => false;
    public static bool NaiveVoters => false;
    public static bool OutdatedElectorate => false;
    public static bool SettleEarly => false;
    public static bool ExpireEarly => false;
    public static bool MeetAnyone => false;
    public static bool HearAnyone => false;
    public static bool RaiseEarly => false;
    public static bool IgnoreSiteGrant => false;
    public static bool ForgetTerm => false;
    public static bool DropTail => false;
#endif
}
