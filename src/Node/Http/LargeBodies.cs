using System.Threading.RateLimiting;
using Failover.Core.Memory;

namespace Failover.Node.Http;

/// <summary>Makes large request bodies take turns, so that together they stay within half of the clients' memory.</summary>
internal sealed class LargeBodies(NodeMemory memory, NodeSettings settings) : IDisposable
{
    /// <summary>A smaller body never waits.</summary>
    public const int Unit = 64 << 10;

    private readonly ConcurrencyLimiter _units = new(
        new ConcurrencyLimiterOptions { PermitLimit = UnitsIn(memory), QueueLimit = int.MaxValue }
    );

    /// <summary>Waits for room, which the request keeps until its response has ended. A body that exceeds all of it runs alone.</summary>
    public async Task Admit(HttpContext context)
    {
        var bytes = context.Request.ContentLength ?? settings.Http.BodyBytes;
        var units = (int)Math.Clamp(bytes / Unit, 1, UnitsIn(memory));
        var lease = await _units.AcquireAsync(units, context.RequestAborted);
        memory.Add(MemoryUse.Clients, (long)units * Unit);
        context.Response.RegisterForDispose(new Admission(memory, lease, (long)units * Unit));
    }

    public void Dispose() => _units.Dispose();

    private static int UnitsIn(NodeMemory memory) => (int)(memory.Budget[MemoryUse.Clients] / 2 / Unit);

    private sealed class Admission(NodeMemory memory, RateLimitLease lease, long bytes) : IDisposable
    {
        public void Dispose()
        {
            memory.Add(MemoryUse.Clients, -bytes);
            lease.Dispose();
        }
    }
}
