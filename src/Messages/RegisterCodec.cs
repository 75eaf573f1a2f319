using Failover.Core.Consensus;
using Failover.Messages.Wire;

namespace Failover.Messages;

internal static class RegisterCodec
{
    public static RegisterEnvelopePb ToWire(RegisterEnvelope envelope)
    {
        var wire = envelope.Message switch
        {
            RegisterMessage.Prepare m => Of(RegisterKindPb.RegisterPrepare, m.Ballot),
            RegisterMessage.Promise m => Of(RegisterKindPb.RegisterPromise, m.Ballot, m.AcceptedAt, m.State),
            RegisterMessage.Accept m => Of(RegisterKindPb.RegisterAccept, m.Ballot, state: m.State),
            RegisterMessage.Accepted m => Of(RegisterKindPb.RegisterAccepted, m.Ballot),
            RegisterMessage.Conflict m => Of(RegisterKindPb.RegisterConflict, m.Ballot, m.Promised),
            RegisterMessage.Leased m => Of(RegisterKindPb.RegisterLeased, m.Ballot),
            RegisterMessage.Committed m => Of(RegisterKindPb.RegisterCommitted, Ballot.None, state: m.State),
            RegisterMessage.StateRequest => Of(RegisterKindPb.RegisterStateRequest, Ballot.None),
            _ => throw new ArgumentException($"Unhandled message: {envelope.Message}", nameof(envelope)),
        };
        (wire.From, wire.Token) = (envelope.From.Value, envelope.Token);
        if (envelope.Message is RegisterMessage.Promise promise)
        {
            wire.Leases.AddRange(promise.Leases.Select(ToWire));
            wire.Forgetful = promise.Forgetful;
            wire.Bootstrapped = promise.IsBootstrapped;
        }

        if (envelope.Message is RegisterMessage.Leased leased)
            (wire.RetryAfterTicks, wire.Holder) = (leased.RetryAfter.Ticks, leased.Holder.Value ?? "");
        return wire;
    }

    public static RegisterEnvelope FromWire(RegisterEnvelopePb wire)
    {
        var ballot = StateCodec.FromWire(wire.Ballot);
        var state = wire.State is null ? null : StateCodec.FromWire(wire.State);
        RegisterMessage message = wire.Kind switch
        {
            RegisterKindPb.RegisterPrepare => new RegisterMessage.Prepare(ballot),
            RegisterKindPb.RegisterPromise => new RegisterMessage.Promise(
                ballot,
                StateCodec.FromWire(wire.Other),
                state,
                [.. wire.Leases.Select(FromWire)]
            )
            {
                Forgetful = wire.Forgetful,
                IsBootstrapped = wire.Bootstrapped,
            },
            RegisterKindPb.RegisterAccept => new RegisterMessage.Accept(ballot, state),
            RegisterKindPb.RegisterAccepted => new RegisterMessage.Accepted(ballot),
            RegisterKindPb.RegisterConflict => new RegisterMessage.Conflict(ballot, StateCodec.FromWire(wire.Other)),
            RegisterKindPb.RegisterLeased => new RegisterMessage.Leased(
                ballot,
                new(wire.RetryAfterTicks),
                new(wire.Holder)
            ),
            RegisterKindPb.RegisterCommitted => new RegisterMessage.Committed(
                state ?? throw new ArgumentException("the committed state is missing", nameof(wire))
            ),
            RegisterKindPb.RegisterStateRequest => RegisterMessage.StateRequest.Instance,
            _ => throw new ArgumentException("unknown register message kind", nameof(wire)),
        };
        return new RegisterEnvelope(new(wire.From), message) { Token = wire.Token };
    }

    private static RegisterEnvelopePb Of(
        RegisterKindPb kind,
        Ballot ballot,
        Ballot? other = null,
        FormationState? state = null
    )
    {
        var wire = new RegisterEnvelopePb { Kind = kind, Ballot = StateCodec.ToWire(ballot) };
        if (other is { } known)
            wire.Other = StateCodec.ToWire(known);
        if (state is not null)
            wire.State = StateCodec.ToWire(state);
        return wire;
    }

    private static HeldLeasePb ToWire(HeldLease lease)
    {
        var wire = new HeldLeasePb
        {
            Partition = lease.Partition.Value,
            Epoch = lease.Epoch.Value,
            Holder = lease.Holder.Value ?? "", // A newly started voter may not know who holds the lease that it granted.
            RemainingTicks = lease.Remaining.Ticks,
            MayOverlap = lease.MayOverlap,
        };
        if (lease.Known is { } known)
            wire.Known = known;
        return wire;
    }

    private static HeldLease FromWire(HeldLeasePb lease) =>
        new(new(lease.Partition), new(lease.Epoch), new(lease.Holder), new(lease.RemainingTicks))
        {
            Known = lease.HasKnown ? lease.Known : null,
            MayOverlap = lease.MayOverlap,
        };
}
