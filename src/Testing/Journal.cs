using System.Collections.Concurrent;
using Akka.Event;
using Failover.Core.Consensus;
using Failover.Messages;

namespace Failover.Testing;

/// <summary>The events of a formation's nodes, in the order of their arrival. Thread-safe.</summary>
internal sealed class Journal
{
    /// <summary>Only a formation that is stuck takes this long.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(40);

    private static readonly TimeSpan LookAgainAfter = TimeSpan.FromMilliseconds(20);

    private readonly ConcurrentQueue<string> _lines = new();
    private readonly ConcurrentDictionary<NodeId, FormationState> _states = new();
    private readonly long _start = TimeProvider.System.GetTimestamp();
    private TaskCompletionSource _changed = NewSignal();
    private string? _failure;

    /// <summary>The newest state that <paramref name="node"/> has reported since it started, if any.</summary>
    public FormationState? StateAt(NodeId node) => _states.GetValueOrDefault(node);

    /// <summary>The newest state that any running node has reported.</summary>
    public FormationState? State => _states.Values.MaxBy(s => s.Version);

    public void Add(NodeId node, object what)
    {
        switch (what)
        {
            case FormationRead { State: { } state }:
                Learn(node, state);
                break;
            case StateLearned learned:
                Learn(node, learned.State);
                break;
            case OperatorEvent operatorEvent:
                Note($"{node}: {operatorEvent.Kind}: {operatorEvent.Message}");
                break;
            case LogEvent entry:
                // Warnings and errors arrive through the JournalLogger.
                if (entry is Info)
                    Note($"{node}: log: {entry.Message}");
                return;
        }

        Interlocked.Exchange(ref _changed, NewSignal()).SetResult();
    }

    public void Note(string line) =>
        _lines.Enqueue($"{TimeProvider.System.GetElapsedTime(_start).TotalSeconds:0.000} {line}");

    /// <summary>Records a fault that would have ended a real process. The next wait throws it.</summary>
    public void Fail(string reason)
    {
        Note($"— {reason}");
        Interlocked.CompareExchange(ref _failure, reason, null);
    }

    public void ThrowIfFailed()
    {
        if (Interlocked.Exchange(ref _failure, null) is { } reason)
            throw new InvalidOperationException($"{reason}\n{this}");
    }

    /// <summary>Discards the reports of a node that has ended.</summary>
    public void Forget(NodeId node) => _states.TryRemove(node, out _);

    /// <summary>Waits until the condition holds. It is checked after each event.</summary>
    /// <exception cref="TimeoutException">The message includes the journal.</exception>
    public async Task Until(string what, Func<Task<bool>> holds, TimeSpan timeout)
    {
        using var limit = new CancellationTokenSource(timeout);
        while (true)
        {
            ThrowIfFailed();
            // Read before the check, so that no event is missed in between.
            var changed = Volatile.Read(ref _changed).Task;
            if (await holds().ConfigureAwait(false))
            {
                Note($"— {what}");
                return;
            }

            // A condition may also depend on the application or on Akka.NET's cluster state, which raise no event.
            await Task.WhenAny(changed, Task.Delay(LookAgainAfter, limit.Token)).ConfigureAwait(false);
            if (limit.IsCancellationRequested)
                throw new TimeoutException($"timed out waiting until {what}\n{this}");
        }
    }

    public override string ToString() => string.Join('\n', _lines);

    private void Learn(NodeId node, FormationState state)
    {
        if (StateAt(node) is { } known && known.Version >= state.Version)
            return;
        _states[node] = state;
        Note(
            $"{node}: knows version {state.Version}: {string.Join("; ", state.Views.Select(v => $"{v.Key} {v.Value}"))}"
        );
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
