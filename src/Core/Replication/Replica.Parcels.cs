namespace Failover.Core.Replication;

/// <summary>
/// Large writes. An entry commits only behind all earlier ones, so a large one would hold up every write behind it for as long as it
/// travels. So it is sent ahead, one part at a time to each follower, and takes its place in the log when they have it.
/// </summary>
public sealed partial class Replica
{
    /// <summary>These wait until the one before them is committed.</summary>
    private readonly Queue<ReplicaInput.Write> _large = new();
    private Parcel? _parcel;
    private long _parcels;

    /// <summary>The command that the primary is sending ahead to this follower.</summary>
    private IncomingParcel? _arriving;

    private IEnumerable<RequestToken> WaitingParcels =>
        _large.Select(w => w.Token).Concat(_parcel is { At: null, IsQueued: false } parcel ? [parcel.Write.Token] : []);

    private bool IsLarge(ReplicaInput.Write write) => write.Command.Size > 2 * _options.PartBytes && !IsAnswered(write);

    /// <summary>A retry whose result is known logs nothing. Sending it ahead again would delay others until they retry too.</summary>
    private bool IsAnswered(ReplicaInput.Write write) =>
        Executes && write.Session is { } session && _sessions.Find(session, fingerprint: 0) is not null;

    /// <summary>How much a follower has of the parcel; null if it was sent nothing of this one.</summary>
    private static Delivery? Of(Parcel parcel, Follower follower) =>
        follower.Delivery is { } delivery && delivery.Parcel == parcel.Id ? delivery : null;

    /// <summary>Whether all that a follower lacks of an entry is its place.</summary>
    private static bool Has(Parcel parcel, Follower follower) => Of(parcel, follower)?.Held == parcel.Content.Length;

    /// <summary>Whether a follower must have a parcel before it gets its place. Any other one gets the whole entry when its turn comes.</summary>
    private static bool Awaits(Parcel parcel, Follower follower) =>
        follower is { TakesParts: true, Counts: true, Removing: false, Progress: Progress.Idle or Progress.Replicating }
        && Of(parcel, follower) is not { GivenUp: true }
        && !Has(parcel, follower);

    /// <summary>The parcel that needs nothing but its place; null if there is none.</summary>
    private Parcel? ArrivedParcel()
    {
        if (_parcel is not { At: null } parcel)
            return null;
        foreach (var follower in _followers.Values)
        {
            if (Awaits(parcel, follower))
                return null;
        }

        return parcel;
    }

    private void DriveParcels(Instant now, ICollection<ReplicaEffect> effects)
    {
        // A primary alone that keeps its log in memory has committed a parcel at once, and nothing would wake it for the next one.
        while (DriveParcel(now, effects)) { }
    }

    /// <summary>Begins with the next parcel, or with a further follower, or gives the parcel its place.</summary>
    /// <returns>Whether the parcel is committed already.</returns>
    private bool DriveParcel(Instant now, ICollection<ReplicaEffect> effects)
    {
        if (_parcel?.At?.Sequence <= _commit)
            _parcel = null;
        while (_large.TryPeek(out var retry) && IsAnswered(retry))
        {
            _unflushed.Enqueue(_large.Dequeue());
            ScheduleFlush(effects);
        }

        if (_parcel is null && _large.TryDequeue(out var next))
            _parcel = new Parcel(++_parcels, next);
        if (_parcel is not { At: null } parcel)
            return false;
        foreach (var follower in _followers.Values)
        {
            if (!Awaits(parcel, follower) || Of(parcel, follower) is not null)
                continue;
            follower.Delivery = new Delivery(parcel.Id, now);
            SendPart(parcel, follower, now, effects);
        }

        if (ArrivedParcel() is null)
            return false;
        AppendUnflushed(now, effects);
        TryCommit(now, effects);
        return _parcel is null || parcel.At?.Sequence <= _commit;
    }

    private void SendPart(Parcel parcel, Follower follower, Instant now, ICollection<ReplicaEffect> effects)
    {
        var delivery = follower.Delivery!;
        var rest = parcel.Content[delivery.Held..];
        var part = rest.Length > _options.PartBytes ? rest[.._options.PartBytes] : rest;
        (delivery.UnderWay, delivery.SentAt, delivery.Asked) = (part.Length, now, false);
        effects.Add(Part(parcel, follower, part));
    }

    private ReplicaEffect.Send Part(Parcel parcel, Follower follower, ReadOnlyMemory<byte> part) =>
        new(
            follower.Id.Node,
            new ReplicaMessage.Part(Epoch, parcel.Id, parcel.Content.Length, follower.Delivery!.Held, new(part))
        );

    private void OnPartTaken(ReplicaMessage.PartTaken taken, Instant now, ICollection<ReplicaEffect> effects)
    {
        if (
            _parcel is not { At: null } parcel
            || parcel.Id != taken.Parcel
            || !_followers.TryGetValue(taken.From, out var follower)
            || Of(parcel, follower) is not { } delivery
        )
            return;
        if (taken.Held > delivery.Held)
        {
            if (!delivery.Asked)
                follower.Carried(taken.Held - delivery.Held, now - delivery.SentAt);
            delivery.MovedAt = now;
        }
        else if (!delivery.Asked)
        {
            return; // The answer to an earlier copy.
        }

        delivery.Held = taken.Held;
        delivery.UnderWay = 0;
        if (!Has(parcel, follower))
            SendPart(parcel, follower, now, effects);
    }

    private Instant? PartDeadline(Follower follower) =>
        _parcel is { At: null } parcel
        && !follower.Removing
        && Of(parcel, follower) is { GivenUp: false, UnderWay: > 0 } delivery
            ? delivery.SentAt + ReplyTimeout + follower.TimeFor(delivery.UnderWay)
            : null;

    /// <summary>A part may be under way for long, so it is not sent again: its follower is asked what it has.</summary>
    private void OnPartLate(Follower follower, Instant now, ICollection<ReplicaEffect> effects)
    {
        var delivery = follower.Delivery!;
        if (now - delivery.MovedAt >= PatienceWith(follower))
        {
            delivery.GivenUp = true;
            return;
        }

        (delivery.SentAt, delivery.Asked) = (now, true);
        effects.Add(Part(_parcel!, follower, part: default));
    }

    /// <summary>Tells a follower that has the parcel where it stands, if that is what it needs next.</summary>
    private bool SendPlace(Follower follower, Position previous, Instant now, ICollection<ReplicaEffect> effects)
    {
        if (_parcel is not { At: { } at } parcel || at.Sequence != follower.Next || !Has(parcel, follower))
            return false;
        var placed = new ReplicaMessage.Placed(Epoch, previous, at, parcel.Id, new(parcel.Rest), _commit)
        {
            IsDelta = parcel.IsQueued,
        };
        effects.Add(new ReplicaEffect.Send(follower.Id.Node, placed));
        follower.CommitTold = _commit;
        follower.Owe(at.Sequence, parcel.Rest.Length, now);
        Await(follower, Progress.Replicating, at.Sequence, now);
        return true;
    }

    /// <summary>How many entries a follower may be sent, so that it does not get the parcel again among them.</summary>
    private int EntriesBeforeParcel(Follower follower) =>
        _parcel is { At: { } at } parcel && at.Sequence > follower.Next && Has(parcel, follower)
            ? (int)(at.Sequence - follower.Next)
            : int.MaxValue;

    /// <summary>A primary that hands over admits nothing new, and a parcel without a place is new.</summary>
    private void ParkParcels()
    {
        if (_parcel is { At: null, IsQueued: false } parcel)
        {
            _parked.Add(parcel.Write);
            _parcel = null;
        }

        _parked.AddRange(_large);
        _large.Clear();
    }

    // ---- the follower's side

    private void OnPart(ReplicaMessage.Part part, Instant now, ICollection<ReplicaEffect> effects)
    {
        SuppliedAt(now);
        if (part.Parcel < _arriving?.Id)
            return;
        if (part.Parcel != _arriving?.Id)
            _arriving = new IncomingParcel(part.Parcel, part.Length);
        _arriving.Add(part.Offset, part.Content.Memory);
        var taken = new ReplicaMessage.PartTaken(Epoch, _options.Self, part.Parcel, _arriving.Held);
        effects.Add(new ReplicaEffect.Send(_view!.Primary.Node, taken));
    }

    private void OnPlaced(ReplicaMessage.Placed placed, Instant now, ICollection<ReplicaEffect> effects)
    {
        // The message names no process, so it confirms none.
        if (_log.Agrees(placed.At))
        {
            OnReplicate(
                new(placed.Epoch, placed.At, [], placed.Commit, Confirm: true) { For = default(Incarnation) },
                now,
                effects
            );
        }
        else if (_arriving?.Id == placed.Parcel && _arriving.Complete(placed.Rest.Memory, placed.IsDelta) is { } entry)
        {
            _arriving = null;
            OnReplicate(
                new(placed.Epoch, placed.Previous, [entry], placed.Commit) { For = default(Incarnation) },
                now,
                effects
            );
        }
        else
        {
            Attach(now, effects); // The primary sends all of it then.
        }
    }
}
