namespace Failover.EndToEnd;

[Trait("Tier", "Slow")]
[Trait("Build", "Source")]
public sealed class ThreadPoolTests
{
    [Fact]
    public async Task A_starved_pool_grows_only_once_file_descriptors_are_available_again()
    {
        // Idle pool threads would exit at once instead of after 20 s. The compiler's thread stays, as in a deployment.
        await using var node = new LoneNode(
            $"{PoolStarvation.Install} DOTNET_ThreadPool_ThreadTimeoutMs=1 {ShortageTests.KeepCompilerThread}"
        );
        using var http = new HttpClient();
        var primary = $"http://127.0.0.1:{node.Http}/primary";
        await LoneNode.Until(http, primary);

        await using (await Shortage.Begin(Shortage.Files, node.Pid))
        {
            Directory.CreateDirectory(node.Directory[PoolStarvation.Requested]);
            await Reaches(node, PoolStarvation.Starved);
        }

        await Reaches(node, PoolStarvation.Grown);
        await LoneNode.Until(http, primary);
    }

    private static async Task Reaches(LoneNode node, string stage)
    {
        await Until(() => Task.FromResult(node.HasExited || Directory.Exists(node.Directory[stage])), stage);
        Assert.False(node.HasExited, await File.ReadAllTextAsync(node.LogFile));
    }
}
