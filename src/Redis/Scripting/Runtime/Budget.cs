using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Failover.Redis.Scripting.Runtime;

/// <summary>Enforces the time and memory limits of a run. Every operation declares its cost before it starts.</summary>
/// <param name="measure">Returns the size of all values that the script can reach.</param>
internal sealed class Budget(long memoryBytes, Func<long> measure)
{
    /// <summary>The estimated nanoseconds of one instruction or one iteration of a library loop.</summary>
    public const int Step = 10;

    private const long NanosecondsBetweenChecks = 10_000;

    private long _started;
    private TimeSpan _limit = TimeSpan.MaxValue;
    private long _untilCheck;
    private long _untilMeasurement = long.MaxValue;

    /// <summary>Bytes held by library calls in progress, which a measurement cannot reach.</summary>
    public long Reserved { get; set; }

    public void Start(TimeSpan limit)
    {
        (_started, _limit, _untilCheck) = (Stopwatch.GetTimestamp(), limit, NanosecondsBetweenChecks);
        (_untilMeasurement, Reserved) = (memoryBytes, 0);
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
        if (Stopwatch.GetElapsedTime(_started).Ticks + nanosecondsNeeded / TimeSpan.NanosecondsPerTick > _limit.Ticks)
            throw new TimeLimitException();
    }

    /// <summary>Garbage is free: once the allocations add up to the limit, only reachable values count.</summary>
    public void Allocate(long bytes)
    {
        if ((_untilMeasurement -= bytes) < 0)
        {
            var free = memoryBytes - bytes - Reserved - measure();
            if (free < 0)
                throw new ErrorReplyException($"ERR the script needs more than {memoryBytes} bytes of memory");
            // The slack keeps a script near the limit from being measured at every allocation.
            _untilMeasurement = Math.Max(free, memoryBytes / 8);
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
}

internal sealed class TimeLimitException : Exception;
