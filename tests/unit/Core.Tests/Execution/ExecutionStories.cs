using Failover.Core.Execution;
using Failover.Core.Store;
using Failover.Core.Tests.Replication;

namespace Failover.Core.Tests.Execution;

/// <summary>A replica that executes requests. Each character of a payload is a unit, and replies with one digit.</summary>
public abstract class ExecutionStories : ReplicaStories
{
    private long _version = 100;

    /// <summary><c>+</c> increments the key <c>k</c>, <c>s</c> does so slowly, <c>p</c> as a consumer, <c>q</c> as a slow consumer, and <c>?</c> reads it.</summary>
    private protected sealed class Counter(bool isDetached = false) : IExecutor
    {
        public bool IsTurnOver { get; init; }

        public void BeginTurn() { }

        public UnitOutcome Execute(ref PackedReader payload, bool isReadOnly, Keyspace keys, PackedBuffer replies)
        {
            var unit = payload.ReadByte();
            if ((char)unit is 'p' or 'q' && keys.IsAbandoned)
            {
                replies.Write((byte)'x');
                return UnitOutcome.Done;
            }

            if ((char)unit is 's' or 'q' && !isDetached)
                return UnitOutcome.TooSlow;

            var digit = keys.Find("k").Value.Bytes.Span is [var stored] ? stored : (byte)'0';
            if (unit != '?')
                keys.Replace("k", new Value(DataType.Json, $"{(char)++digit}"));
            replies.Write(digit);
            return UnitOutcome.Done;
        }
    }

    /// <summary>Primary of epoch 1, with b in sync and a lease that outlasts the story.</summary>
    private protected void GivenExecuting()
    {
        GivenPrimary(ReplicaB);
        Enters(ViewOf(1, ReplicaA, ReplicaB));
    }

    private protected ImmutableArray<ReplicaEffect> Enters(View view)
    {
        Replica.Executor = new Counter();
        return [.. Step(new ReplicaInput.ViewCommitted(view, ++_version)), .. Holds(1e9)];
    }

    /// <summary>A new process finds these entries on its disk, and becomes the only replica of epoch 2.</summary>
    private protected void Restarts(LogEntry[] entries, WallClock? wall)
    {
        GivenStarted([Barrier(1, 1), .. entries]);
        Replica.Wall = wall;
        Reads(ViewOf(1, ReplicaA));
        Enters(ViewOf(2, ReplicaA));
        Commits();
    }

    private protected ImmutableArray<ReplicaEffect> Submits(string units, SessionStamp? session = null) =>
        Submits(new Command.Execute(units, units.All(unit => unit == '?')), session);

    private protected ImmutableArray<ReplicaEffect> Submits(Command command, SessionStamp? session = null) =>
        [.. Step(new ReplicaInput.Write(default, command, session)), .. Flushes()];

    /// <summary>The batch in flight reaches every disk.</summary>
    private protected ImmutableArray<ReplicaEffect> Commits()
    {
        var (epoch, last) = (Replica.Epoch.Value, Replica.Last.Sequence);
        return [.. Acks(ReplicaB, last, epoch), .. Persisted(epoch, last)];
    }

    private protected ImmutableArray<ReplicaEffect> Finishes(ImmutableArray<ReplicaEffect> started)
    {
        var script = Assert.Single(started.OfType<ReplicaEffect.RunDetached>()).Request;
        script.Run(new Counter(isDetached: true));
        return Step(new ReplicaInput.DetachedEnded(script));
    }

    private protected static LogEntry[] Logged(ImmutableArray<ReplicaEffect> effects) =>
        [.. effects.OfType<ReplicaEffect.Append>().SelectMany(append => append.Entries)];

    private protected static void Replies(string[] expected, ImmutableArray<ReplicaEffect> effects) =>
        Assert.Equal(
            expected,
            effects
                .OfType<ReplicaEffect.Response>()
                .Select(answer =>
                    answer.Outcome switch
                    {
                        RequestOutcome.Written { Result: CommandResult.Reply reply } => $"{reply.Bytes}",
                        RequestOutcome.Written written => written.Result.GetType().Name,
                        RequestOutcome.Refused refused => $"{refused.Kind}",
                        var other => other.GetType().Name,
                    }
                )
        );
}
