using Akka.Actor;
using Failover.Core.Replication;

namespace Failover.Node.Replication;

/// <summary>Tracks a replica's pending requests, sends their replies, and records their latency. Only the replica's actor uses it.</summary>
internal sealed class ReplySender(DataSetup setup, ReplyFlowControl flowControl, IActorContext owner)
{
    /// <summary>Larger values go through Akka.Remote, which enforces the frame size.</summary>
    private const int MaxDirectValueBytes = 16 * 1024;

    private readonly Dictionary<long, ReplyTarget> _pending = [];
    private readonly IActorRef _self = owner.Self;
    private long _lastToken;

    /// <summary>Loads the generic code for <see cref="_pending"/>, which a standby first needs when it is promoted.</summary>
    public static void WarmUp() => new Dictionary<long, ReplyTarget> { { 0, default } }.Remove(0, out _);

    /// <returns>The token to pass to <see cref="Complete"/>.</returns>
    public RequestToken Track(IActorRef? replyTo, long id, bool isProbe = false, bool isRead = false, int bytes = 0)
    {
        if (bytes > 0)
            setup.Limits.Memory.AddForwarded(bytes);
        var token = new RequestToken(++_lastToken);
        _pending.Add(token.Value, new ReplyTarget(replyTo, id, setup.Clock.Now, isProbe, isRead, bytes));
        return token;
    }

    /// <summary>Drops the pending requests, which their routers retry.</summary>
    public void Stop()
    {
        setup.Limits.Memory.AddForwarded(-_pending.Values.Sum(replyTo => (long)replyTo.Bytes));
        _pending.Clear();
    }

    public void Complete(RequestToken token, RequestOutcome outcome)
    {
        if (!_pending.Remove(token.Value, out var replyTo))
            return;
        if (replyTo.Bytes > 0)
            setup.Limits.Memory.AddForwarded(-replyTo.Bytes);
        if (replyTo.IsRead && outcome is RequestOutcome.Written)
            setup.Metrics.Read(setup.Clock.Now - replyTo.Since, "linearizable");
        else if (!replyTo.IsProbe)
            Measure(outcome, setup.Clock.Now - replyTo.Since);
        if (replyTo is { IsProbe: true, Actor: { } prober })
            prober.Tell(new Response(replyTo.Id, outcome), _self);
        else
            Send(replyTo.Actor, replyTo.Id, outcome);
    }

    /// <param name="receiver">Null for this node's router.</param>
    public void Send(IActorRef? receiver, long id, RequestOutcome outcome)
    {
        if (receiver is null)
            setup.Local.Router?.Tell(new RouterInput.Answered(id, outcome));
        else if (
            outcome is RequestOutcome.Written { Result: CommandResult.Reply { Bytes: var reply } }
            && PartSender.IsLargeReply(reply.Length)
        )
            flowControl.Send(receiver, id, reply);
        else if (outcome is RequestOutcome.ReadMany all)
            SendMap(receiver, id, all.Entries);
        else if (
            outcome
                is not (
                    RequestOutcome.Written
                    or RequestOutcome.ReadOne { Value: null or { Json.Length: <= MaxDirectValueBytes } }
                )
            || !setup.Directory.TryAnswer(receiver, new Response(id, outcome))
        )
            receiver.Tell(new Response(id, outcome), _self);
    }

    private void Measure(RequestOutcome outcome, TimeSpan time)
    {
        switch (outcome)
        {
            case RequestOutcome.Written { Result: CommandResult.VersionMismatch }:
                setup.Metrics.Write(time, "conflict");
                break;
            case RequestOutcome.Written:
                setup.Metrics.Write(time, "ok");
                setup.Metrics.Processed();
                break;
            case RequestOutcome.ReadOne or RequestOutcome.ReadMany:
                setup.Metrics.Read(time, "linearizable");
                break;
            case RequestOutcome.Refused:
                setup.Metrics.Write(time, "refused");
                break;
        }
    }

    /// <summary>A local receiver gets the map by reference, because any thread may read it. A remote one gets it in parts.</summary>
    public void SendMap(IActorRef receiver, long id, StoredMap map)
    {
        if (receiver.Path.Address.HasLocalScope)
            receiver.Tell(new Response(id, new RequestOutcome.ReadMany(map)));
        else
            owner.ActorOf(PartSender.ForMap(receiver, id, map));
    }

    /// <param name="Actor">Null for this node's router.</param>
    /// <param name="Bytes">The size of a forwarded request. Local ones count as their clients' buffers.</param>
    private readonly record struct ReplyTarget(
        IActorRef? Actor,
        long Id,
        Instant Since,
        bool IsProbe,
        bool IsRead,
        int Bytes
    );
}
