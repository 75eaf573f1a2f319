using System.Diagnostics;
using System.Runtime.CompilerServices;
using Failover.Core.Memory;

namespace Failover.Redis.Scripting.Runtime;

/// <param name="Shared">Where the run's memory counts together with that of other scripts; null if nowhere.</param>
internal readonly record struct RunLimit(
    TimeSpan Time,
    NodeMemory? Shared = null,
    CancellationToken Cancellation = default
);

/// <summary>Enforces the time and memory limits of a run. Every operation declares its cost before it starts.</summary>
/// <param name="measure">Returns the size of all values that the script can reach.</param>
internal sealed class Budget(long memoryBytes, Func<long> measure)
{
    /// <summary>The estimated nanoseconds of one instruction or one iteration of a library loop.</summary>
    public const int Step = 10;

    private const long NanosecondsBetweenChecks = 10_000;

    /// <summary>A run takes more than this from the shared memory, in steps that double.</summary>
    private const long UnsharedBytes = 256 * 1024;

    private long _started;
    private RunLimit _limit = new(TimeSpan.MaxValue);
    private long _held;
    private long _untilCheck;
    private long _untilMeasurement = long.MaxValue;

    /// <summary>Bytes held by library calls in progress, which a measurement cannot reach.</summary>
    public long Reserved { get; set; }

    public void Start(RunLimit limit)
    {
        (_started, _limit, _untilCheck) = (Stopwatch.GetTimestamp(), limit, NanosecondsBetweenChecks);
        (_untilMeasurement, Reserved) = (limit.Shared is null ? memoryBytes : Math.Min(memoryBytes, UnsharedBytes), 0);
    }

    public void End()
    {
        if (_held > 0)
            _limit.Shared?.Add(MemoryUse.Scripts, -_held);
        _held = 0;
    }

    /// <summary>Estimates decide when the clock is read, and reject a single operation that would end too late.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Spend(long nanoseconds = Step)
    {
        if ((_untilCheck -= nanoseconds) < 0)
            CheckClock(nanoseconds);
    }

    public void CheckClock(long nanosecondsNeeded = 0)
    {
        _untilCheck = NanosecondsBetweenChecks;
        if (
            Stopwatch.GetElapsedTime(_started).Ticks + nanosecondsNeeded / TimeSpan.NanosecondsPerTick
                > _limit.Time.Ticks
            || _limit.Cancellation.IsCancellationRequested
        )
            throw new TimeLimitException();
    }

    /// <summary>Garbage is free: once the allocations add up to the limit, only reachable values count.</summary>
    public void Allocate(long bytes)
    {
        if ((_untilMeasurement -= bytes) < 0)
        {
            var needed = bytes + Reserved + measure();
            if (needed > memoryBytes)
                throw new ErrorReplyException($"ERR the script needs more than {memoryBytes} bytes of memory");
            var allowed = Hold(needed);
            // The slack keeps a script near the limit from being measured at every allocation.
            _untilMeasurement = Math.Max(allowed - needed, allowed / 8);
        }

        Spend(bytes / 2);
    }

    /// <summary>Allocates memory that counts until the current library call returns.</summary>
    public void Reserve(long bytes)
    {
        Allocate(bytes);
        Reserved += bytes;
    }

    /// <summary>Guards one level of recursion on the native stack.</summary>
    public void Descend()
    {
        Spend();
        if (!RuntimeHelpers.TryEnsureSufficientExecutionStack())
            throw new LuaException("C stack overflow");
    }

    /// <returns>How much the run may use from now on.</returns>
    private long Hold(long needed)
    {
        if (_limit.Shared is not { } shared)
            return memoryBytes;
        foreach (var wanted in (ReadOnlySpan<long>)[Math.Min(memoryBytes, 2 * needed), needed])
        {
            if (wanted <= Math.Max(_held, UnsharedBytes))
                return Math.Min(memoryBytes, Math.Max(_held, UnsharedBytes));
            if (shared.TryAdd(MemoryUse.Scripts, wanted - _held))
                return _held = wanted;
        }

        throw new ErrorReplyException("OOM other running scripts use all of this node's memory for scripts; retry");
    }
}

internal sealed class TimeLimitException : Exception;
