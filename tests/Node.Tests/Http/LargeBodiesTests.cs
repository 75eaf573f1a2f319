using Failover.Core.Memory;
using Failover.Node.Http;
using Failover.Node.Tests.Configuration;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Failover.Node.Tests.Http;

public sealed class LargeBodiesTests
{
    [Fact]
    public async Task A_body_waits_until_an_earlier_response_has_ended()
    {
        var memory = new NodeMemory(new MemoryBudget(384 << 20));
        using var bodies = new LargeBodies(memory, SettingsTests.Read([]));
        var (first, second) = (new Response(), new Response());

        await bodies.Admit(Request(first, 8 << 20));
        var waiting = bodies.Admit(Request(second, length: null));

        Assert.False(waiting.IsCompleted);
        Assert.Equal(8 << 20, memory.UsedBy(MemoryUse.Clients));
        await first.End();
        await waiting;
        await second.End();
        Assert.Equal(0, memory.UsedBy(MemoryUse.Clients));
    }

    private static DefaultHttpContext Request(Response response, long? length)
    {
        var context = new DefaultHttpContext { Request = { ContentLength = length } };
        context.Features.Set<IHttpResponseFeature>(response);
        return context;
    }

    private sealed class Response : HttpResponseFeature
    {
        public Func<Task> End { get; private set; } = () => Task.CompletedTask;

        public override void OnCompleted(Func<object, Task> callback, object state) => End = () => callback(state);
    }
}
