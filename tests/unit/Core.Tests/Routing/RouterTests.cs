using Failover.Core.Consensus;
using Failover.Core.Routing;

namespace Failover.Core.Tests.Routing;

public sealed class RouterTests
{
    private static readonly NodeId Primary = new("a");

    [Theory]
    [InlineData(100, 1_000)]
    [InlineData(7 << 20, 8_000)]
    public void A_request_is_sent_again_when_it_must_have_been_lost(int size, int milliseconds)
    {
        var router = new Router(new("b"), new Incarnation(1), _ => true, _ => Position.Zero);
        var write = new Write(size);
        Spelled.Equal([new RouterEffect.Ask(Primary, write)], Step(router, new RouterInput.Submitted(write), 0));

        Assert.Empty(Step(router, RouterInput.DeadlineReached.Instance, milliseconds - 1));
        Spelled.Equal(
            [new RouterEffect.Ask(Primary, write)],
            Step(router, RouterInput.DeadlineReached.Instance, milliseconds + 100)
        );
    }

    private sealed class Write : PendingRequest
    {
        public Write(int size)
            : base(RequestKind.Write, new PartitionId(0), TimeSpan.FromMinutes(1)) => (Node, Size) = (Primary, size);
    }

    private static List<RouterEffect> Step(Router router, RouterInput input, int at)
    {
        var effects = new List<RouterEffect>();
        router.Step(input, Instant.Zero + TimeSpan.FromMilliseconds(at), effects);
        return effects;
    }
}
