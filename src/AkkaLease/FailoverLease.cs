using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Coordination;
using Akka.Event;
using Failover.Client;
using Failover.Node;

namespace Failover.AkkaLease;

/// <summary>
/// A lease of <see cref="Akka.Coordination"/> that a formation keeps. Akka.NET makes it from a part of the configuration with this class
/// as its <c>lease-class</c>, and the formation's addresses as <c>nodes</c>.
/// </summary>
/// <remarks>
/// It is a <see cref="MapLock"/> of the lease's name: renewed for as long as the process lives, and free after <c>heartbeat-timeout</c> when
/// it has died. Any thread may call.
/// </remarks>
[SuppressMessage(
    "Design",
    "CA1001",
    Justification = "A semaphore whose handle nobody asks for holds nothing, and Akka.NET disposes no lease."
)]
public sealed class FailoverLease : Lease
{
    private readonly LeaseClients _clients;
    private readonly MapLocks _locks;
    private readonly SemaphoreSlim _one = new(1);
    private readonly ILoggingAdapter _log;
    private volatile Term? _term;
    private Task _releasing = Task.CompletedTask;

    /// <param name="settings">Given by Akka.NET.</param>
    /// <param name="system">Given by Akka.NET. Its leases share their connections.</param>
    public FailoverLease(LeaseSettings settings, ExtendedActorSystem system)
        : base(settings)
    {
        (_clients, _log) = (LeaseClients.Of(system), system.Log);
        _locks = new MapLocks(_clients.For(settings));
    }

    private TimeSpan OperationTimeout => Settings.TimeoutSettings.OperationTimeout;

    /// <inheritdoc/>
    public override bool CheckLease() => _term is { Lock.Lost.IsCancellationRequested: false };

    /// <inheritdoc/>
    public override Task<bool> Acquire() => IsGrantedAsync(TakeAsync());

    /// <param name="leaseLostCallback">
    /// Called once, before another owner can have the lease, unless it is released. The callbacks of all successful calls are kept.
    /// </param>
    /// <returns>False: another owner has it.</returns>
    /// <exception cref="LeaseTimeoutException">The formation did not respond within <c>lease-operation-timeout</c>.</exception>
    /// <exception cref="LeaseException">The formation refused the request.</exception>
    public override Task<bool> Acquire(Action<Exception?> leaseLostCallback)
    {
        var taking = TakeAsync();
        var granted = IsGrantedAsync(taking);
        if (leaseLostCallback is not null)
            _ = WatchAsync(granted, taking, leaseLostCallback);
        return granted;
    }

    /// <summary>Gives up the lease. It is no longer held or renewed, whatever the result.</summary>
    /// <returns>False if the formation did not respond within <c>lease-operation-timeout</c>. The release continues in the background.</returns>
    public override async Task<bool> Release()
    {
        try
        {
            await _clients.KeepOpenFor(ReleaseAsync().WaitAsync(OperationTimeout)).ConfigureAwait(false);
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    private static async Task<bool> IsGrantedAsync(Task<Term?> taking) =>
        await taking.ConfigureAwait(false) is not null;

    private async Task<Term?> TakeAsync()
    {
        using var timeout = new CancellationTokenSource(OperationTimeout);
        try
        {
            await _one.WaitAsync(timeout.Token).ConfigureAwait(false);
            try
            {
                if (CheckLease())
                    return _term;
                EndTerm();
                var ttl = Settings.TimeoutSettings.HeartbeatTimeout;
                var held = await _locks.TryAcquireAsync(Settings.LeaseName, ttl, timeout.Token).ConfigureAwait(false);
                return _term = held is null ? null : new(held);
            }
            finally
            {
                _one.Release();
            }
        }
        catch (OperationCanceledException)
        {
            throw new LeaseTimeoutException(
                $"acquiring the lease {Settings.LeaseName} timed out after {OperationTimeout}"
            );
        }
        catch (MapException refused)
        {
            throw new LeaseException($"cannot acquire the lease {Settings.LeaseName}: {refused.Message}", refused);
        }
    }

    /// <summary>Akka.NET requires that the callback does not run before the task of <c>Acquire</c> has completed.</summary>
    private async Task WatchAsync(Task granted, Task<Term?> taking, Action<Exception?> callback)
    {
        await granted.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (
            !granted.IsCompletedSuccessfully
            || await taking.ConfigureAwait(false) is not { } term
            || !term.Callbacks.TryAdd(callback, true)
        )
            return;
        term.Lock.Lost.Register(() =>
        {
            try
            {
                if (!term.IsReleased)
                    callback(null);
            }
            catch (Exception failure)
            {
                // On a timer's thread it would terminate the process.
                _log.Error(failure, "The callback for the lost lease {0} failed", Settings.LeaseName);
            }
        });
    }

    private async Task ReleaseAsync()
    {
        await _one.WaitAsync().ConfigureAwait(false);
        _term?.IsReleased = true;
        EndTerm();
        var releasing = _releasing;
        // A new acquisition need not wait for the formation to confirm the release.
        _one.Release();
        await releasing.ConfigureAwait(false);
    }

    private void EndTerm()
    {
        if (_term is not { } ended)
            return;
        _term = null;
        _releasing = ended.Lock.DisposeAsync().AsTask();
    }

    /// <summary>The time from one acquisition to the release or the loss.</summary>
    private sealed class Term(MapLock held)
    {
        public volatile bool IsReleased;

        public MapLock Lock => held;

        public ConcurrentDictionary<Action<Exception?>, bool> Callbacks { get; } = new();
    }
}
