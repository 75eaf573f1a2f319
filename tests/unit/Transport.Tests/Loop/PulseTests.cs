using Akka.Actor;
using Akka.Configuration;

namespace Failover.Transport.Tests.Loop;

public sealed class PulseTests : IDisposable
{
    private readonly ActorSystem _system = ActorSystem.Create(
        "pulse",
        ConfigurationFactory
            .ParseString("akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = local }")
            .WithFallback(ReferenceConfig.Value)
    );

    public void Dispose() => _system.Dispose();

    [Fact]
    public async Task A_thread_that_hangs_is_named_until_it_goes_on()
    {
        Assert.Null(await LoopLivenessCheck.Missing(_system));
        using var goOn = new ManualResetEventSlim();
        LoopDispatcher.LoopOf(_system, LoopDispatcher.Data).Post(goOn.Wait);

        Assert.Contains(LoopDispatcher.Data, await LoopLivenessCheck.Missing(_system), StringComparison.Ordinal);

        goOn.Set();
        Assert.Null(await LoopLivenessCheck.Missing(_system));
    }

    [Fact]
    public async Task A_node_whose_actors_have_ended_is_not_alive()
    {
        await _system.Terminate();

        Assert.NotNull(await LoopLivenessCheck.Missing(_system));
    }
}
