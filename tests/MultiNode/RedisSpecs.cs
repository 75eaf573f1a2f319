using System.Text;
using Akka.Actor;
using Failover.Node.Redis;

namespace Failover.MultiNode;

/// <summary>The questions that nodes ask each other for their clients of Redis.</summary>
public sealed class RedisSpecs : IDisposable
{
    private readonly string _data = Directory.CreateTempSubdirectory("failover-").FullName;

    [Fact]
    public async Task A_node_that_has_had_no_client_answers_that_nobody_listens()
    {
        var patience = TimeSpan.FromSeconds(20);
        var node = await RunningNode.StartAlone("app1", _data, _ => { }, $"failover.redis.port = {FreePort.Take()}");
        await using var app = node.App;

        var news = await node.System.ActorSelection($"/user/{PeerMessages.Name}").ResolveOne(patience);
        var answer = await news.Ask<byte[]>("*1\r\n$8\r\nCHANNELS\r\n"u8.ToArray(), patience);

        Assert.Equal("*0\r\n", Encoding.ASCII.GetString(answer));
        await app.StopAsync();
    }

    public void Dispose() => Directory.Delete(_data, recursive: true);
}
