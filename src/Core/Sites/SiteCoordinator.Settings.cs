using Failover.Core.Membership;

namespace Failover.Core.Sites;

/// <summary>Where this node's settings differ from what the sites have agreed on, the register takes precedence.</summary>
internal sealed partial class SiteCoordinator
{
    /// <inheritdoc cref="SiteReport.Witness"/>
    internal Guid? OwnWitness => options.HasWitness ? _witness?.Record.Witness : Guid.Empty;

    /// <summary>How long the active site must be silent before a takeover.</summary>
    internal TimeSpan Silence =>
        options.TakeoverAfter.AtLeast(_registerLeases.Leases.MaxDuration).AtLeast(_witnessLeases.Leases.MaxDuration);

    /// <summary>Why neither site can follow the other; null if they are compatible.</summary>
    internal string? Mismatch =>
        _other is null ? null
        : _other.Name == Name
            ? $"both sites are named {Name}: correct failover.site.name, or failover.site.follow if it points at this site"
        : (_own?.Partitions.Length, _other.Partitions.Length) is (> 0 and var ours, > 0 and var theirs)
        && ours != theirs
            ? $"failover.partitions is {ours} at site {Name} and {theirs} at site {_other.Name}: bootstrap the second site again with the first one's count"
        : null;

    private string Name => State is { } state && !Mutant.TrustName ? state.Name : options.Name;

    private bool PairHasWitness =>
        State?.Witness is { } agreed && !Mutant.TrustNoWitness ? agreed.Id != Guid.Empty : options.HasWitness;

    private bool HasAgreedWitness =>
        State?.Witness is not { } agreed
        || Mutant.AnyWitness
        || (agreed.Id == OwnWitness && (!agreed.IsPending || Mutant.SwitchWitnessEarly));

    /// <summary>Without an agreed witness, one that already has a record is assumed to be the shared one.</summary>
    private bool IsWitnessShared => State?.Witness is not null || _witness?.Record.Number > 0;

    private string WitnessDifference =>
        State?.Witness?.Id == OwnWitness ? "the other site has not confirmed this node's witness yet"
        : !options.HasWitness ? "the sites have agreed on a witness, but this node has none"
        : !PairHasWitness ? "this node has a witness, but the sites have agreed on none"
        : "this node's witness is not the directory that the sites have agreed on";

    /// <summary>Conditions that need an operator, mostly settings to correct.</summary>
    internal IEnumerable<string> Complaints()
    {
        if (Mismatch is { } mismatch)
            yield return mismatch;
        if (_other?.Level < ProtocolLevel.Minimum)
            yield return $"site {_other.Name} is below protocol level {ProtocolLevel.Minimum}, and cannot copy this site's writes: upgrade it";
        if (AwaitsOperator)
            yield return $"site {State!.Active} has failed, but site {Name} was not following it at the time and may lack acknowledged writes: start site {State.Active}, or accept the loss with `failover site takeover`";
        if (Name != options.Name)
            yield return $"failover.site.name is {options.Name} on this node, but its formation is site {Name}: the formation's name is used";
        if (
            _own is { State: null }
            && _other is { State: null, Partitions.IsEmpty: false }
            && _other.IsFirst == options.IsFirst
        )
            yield return $"failover.site.first is {(options.IsFirst ? "on" : "off")} at both sites, so neither becomes active: turn it on at exactly one site";
        if (State?.Witness is not { } agreed)
            yield break;
        if (OwnWitness is { } own && own != agreed.Id)
            yield return $"failover.site.witness: {WitnessDifference}; this node neither uses it nor takes over";
        else if (_other?.Witness is { } theirs && theirs != agreed.Id)
            yield return $"failover.site.witness differs at site {_other.Name}: its nodes neither use it nor take over";
    }

    /// <summary>
    /// The pair moves to another witness once a node of each site sees it: (1) the following site proposes it, and from then on
    /// takes over through none, (2) the active site switches, (3) the following site sees that and confirms.
    /// </summary>
    /// <returns>Null if there is nothing to change.</returns>
    private AgreedWitness? NextWitness(SiteState state)
    {
        var ours = state.Witness;
        if (state.IsActive && ours is null)
            return OwnWitness is { } first ? new AgreedWitness(first, 1) : null;
        if (
            _other?.State is not { Witness: { } theirs } other
            || other.Term != state.Term
            || other.OwnsTerm == state.OwnsTerm
        )
            return null;
        if (state.OwnsTerm)
            return theirs.Generation > ours?.Generation ? theirs with { IsPending = false } : null;
        if (ours is null || (theirs.Generation >= ours.Generation && theirs != ours))
            return theirs;
        // One change at a time: two nodes with different witnesses would outbid each other forever.
        if (ours.IsPending)
            return null;
        // A stale reply could start a change that the other site, if it is down by now, cannot complete.
        return
            OwnWitness is { } own && own != ours.Id && own == _other.Witness && _now - _otherAt < options.PollInterval
            ? new AgreedWitness(own, ours.Generation + 1, IsPending: true)
            : null;
    }
}
