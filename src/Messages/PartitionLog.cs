using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Event;

namespace Failover.Messages;

/// <summary>
/// Rate-limits a node's per-partition log lines and events. When the same event affects many partitions, the first few get a line each,
/// and one more line counts the rest.
/// </summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class PartitionLog(ActorSystem system) : IExtension
{
    private const int MaxLines = 4;
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Burst> _bursts = [];

    private sealed record Burst(List<PartitionId> Shown, HashSet<PartitionId> Counted);

    private sealed class Provider : ExtensionIdProvider<PartitionLog>
    {
        public override PartitionLog CreateExtension(ExtendedActorSystem system) => new(system);
    }

    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicConstructors, typeof(Provider))]
    public static PartitionLog Of(ActorSystem system) => system.WithExtension<PartitionLog, Provider>();

    /// <summary>Logs the line and publishes it as an <see cref="OperatorEvent"/>, or only counts it.</summary>
    /// <param name="summary">The event, to be followed by "200 more partitions". Lines with equal summaries are counted together.</param>
    public void Announce(ILoggingAdapter log, string kind, PartitionId partition, string summary, string line) =>
        Write(partition, summary, line, message =>
        {
            log.Info("{0}", message);
            system.EventStream.Publish(new OperatorEvent(kind, message));
        });

    /// <inheritdoc cref="Announce" path="/param"/>
    public void Write(PartitionId partition, string summary, string line, Action<string> write)
    {
        lock (_gate)
        {
            if (!_bursts.TryGetValue(summary, out var burst))
            {
                _bursts[summary] = burst = new Burst([], []);
                system.Scheduler.Advanced.ScheduleOnce(Window, () => Summarize(summary, write));
            }

            if (!burst.Shown.Contains(partition))
            {
                if (burst.Shown.Count == MaxLines)
                {
                    burst.Counted.Add(partition);
                    return;
                }

                burst.Shown.Add(partition);
            }
        }

        write(line);
    }

    /// <summary>A burst ends after a whole window without a suppressed line.</summary>
    private void Summarize(string summary, Action<string> write)
    {
        int count;
        lock (_gate)
        {
            var counted = _bursts[summary].Counted;
            count = counted.Count;
            counted.Clear();
            if (count == 0)
            {
                _bursts.Remove(summary);
                return;
            }
        }

        system.Scheduler.Advanced.ScheduleOnce(Window, () => Summarize(summary, write));
        write($"{summary} {count} more {(count == 1 ? "partition" : "partitions")}");
    }
}
