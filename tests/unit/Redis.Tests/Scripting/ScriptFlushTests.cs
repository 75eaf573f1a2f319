using Failover.Redis.Server;

namespace Failover.Redis.Tests.Scripting;

public sealed class ScriptFlushTests : IDisposable
{
    private const string Exists = "SCRIPT EXISTS e0e1f9fabfc9d4800c877a703b823ac0578ff8db";

    private readonly TestServer _here = new();
    private readonly TestServer _other = new();

    public ScriptFlushTests() => Assert.Equal(":1|*1|:1", _other.Run($"EVAL \"return 1\" 0|{Exists}"));

    public void Dispose()
    {
        _here.Dispose();
        _other.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void It_empties_the_cache_of_another_node(bool isAlive)
    {
        AskPeer[] peers = [question => Task.FromResult<byte[][]?>(_other.PubSub.Answer(question))];
        (_here.PubSub.Others, _here.PubSub.Silent) = (() => isAlive ? peers : [], () => isAlive ? [] : peers);

        Assert.Equal("+OK", _here.Run("SCRIPT FLUSH"));

        Assert.Equal("*1|:0", _other.Run(Exists));
    }

    [Fact]
    public void It_fails_if_a_live_node_does_not_confirm()
    {
        _here.PubSub.Others = () => [_ => Task.FromResult<byte[][]?>(null)];

        Assert.StartsWith("-ERR a node did not confirm", _here.Run("SCRIPT FLUSH"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_was_isolated_has_forgotten_its_scripts()
    {
        await _other.SetIsolated(true);
        await _other.SetIsolated(false);

        Assert.Equal("*1|:0", _other.Connect().Ask(Exists.Split(' ')));
    }
}
