using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Dispatch;

namespace Failover.Node.Services;

/// <summary>Looks into the mailboxes and stashes of local actors, for which Akka.NET has no public interface.</summary>
/// <remarks>
/// A marker message cannot show that an actor has finished: it overtakes a persistent actor's stash, and says nothing about the children.
/// <c>EntitySpecs</c> fail if a release of Akka.NET renames a member that we use.
/// </remarks>
internal static class Mailboxes
{
    private const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;

    /// <summary>Null in an application without Akka.Persistence.</summary>
    [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.NonPublicFields)]
    private static readonly Type? Eventsourced = Type.GetType("Akka.Persistence.Eventsourced, Akka.Persistence");
    private static readonly FieldInfo? PendingEvents = Eventsourced?.GetField("_pendingInvocations", Private);
    private static readonly FieldInfo? CommandStash = Eventsourced?.GetField("_internalStash", Private);

    public static ActorCell? CellOf(object actor) => (actor as ActorRefWithCell)?.Underlying as ActorCell;

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_Actor")]
    public static extern ActorCell? CellOf(Mailbox mailbox);

    /// <summary>Estimates the messages and events that an actor and its descendants have yet to finish. Any thread may call it.</summary>
    /// <param name="withStashed">Whether to count what they have stashed themselves, and may never come back to.</param>
    public static int Backlog(IActorRef actor, bool withStashed)
    {
        if (CellOf(actor) is not { IsTerminated: false, Mailbox: { } mailbox } cell)
            return 0;
        var instance = InstanceOf(cell);
        return cell.NumberOfMessages
            + (IsScheduled(mailbox) ? 1 : 0)
            + (withStashed && instance is IActorStash { Stash: { } stash } ? stash.Count : 0)
            + (Read<IStash>(CommandStash, instance)?.Count ?? 0)
            + (Read<ICollection>(PendingEvents, instance)?.Count ?? 0)
            + cell.GetChildren().Sum(child => Backlog(child, withStashed));
    }

    /// <summary>Takes unprocessed messages out of an actor's stashes and mailbox, as soon as it is between two messages.</summary>
    /// <returns>Empty if the actor stops first.</returns>
    public static async Task<List<Envelope>> Recall(IActorRef actor, Func<object, bool> matches)
    {
        if (CellOf(actor) is not { } cell)
            return [];
        var taken = Task.Factory.StartNew(
            () => Take(cell, matches),
            CancellationToken.None,
            TaskCreationOptions.RunContinuationsAsynchronously,
            new SystemMessageScheduler(cell)
        );
        using var done = new CancellationTokenSource();
        await Task.WhenAny(taken, actor.WatchAsync(done.Token)).ConfigureAwait(false);
        await done.CancelAsync().ConfigureAwait(false);
        return taken.IsCompleted ? await taken.ConfigureAwait(false) : [];
    }

    private static List<Envelope> Take(ActorCell cell, Func<object, bool> matches)
    {
        var instance = InstanceOf(cell);
        List<Envelope> taken = [];
        foreach (var stash in new[] { (instance as IActorStash)?.Stash, Read<IStash>(CommandStash, instance) })
            stash?.Prepend(Others(stash.ClearStash()));

        if (cell.Mailbox?.MessageQueue is not { } queue)
            return taken;
        List<Envelope> queued = [];
        while (queue.TryDequeue(out var next))
            queued.Add(next);
        var others = Others(queued);
        // The front, where there is one, keeps them ahead of what has arrived meanwhile.
        if (queue is IDequeBasedMessageQueueSemantics deque)
            others.AsEnumerable().Reverse().ToList().ForEach(deque.EnqueueFirst);
        else
            others.ForEach(envelope => queue.Enqueue(cell.Self, envelope));
        return taken;

        List<Envelope> Others(IEnumerable<Envelope> envelopes)
        {
            var isMatch = envelopes.ToLookup(envelope => matches(envelope.Message));
            taken.AddRange(isMatch[true]);
            return [.. isMatch[false]];
        }
    }

    private static T? Read<T>(FieldInfo? field, ActorBase? actor)
        where T : class => Eventsourced?.IsInstanceOfType(actor) == true ? field?.GetValue(actor) as T : null;

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_Actor")]
    private static extern ActorBase? InstanceOf(ActorCell cell);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "IsScheduled")]
    private static extern bool IsScheduled(Mailbox mailbox);

    /// <summary>Runs a task on the actor's turn, even while an asynchronous handler has suspended its mailbox.</summary>
    private sealed class SystemMessageScheduler(ActorCell cell) : ActorTaskScheduler(cell);
}
