namespace Failover.EndToEnd;

/// <summary>A running primary lacks something for a while. <c>bench/Failover shortage</c> takes away much more.</summary>
[Collection(StandardFormation.Name)]
[Trait("Tier", "Slow")]
public sealed class ShortageTests(StandardFormation standard)
{
    internal const string KeepCompilerThread = "DOTNET_TC_BackgroundWorkerTimeoutMs=0xFFFFFFFF";

    /// <summary>By default it exits only after minutes of uptime, too late for a test of its restart.</summary>
    [Fact]
    public async Task Nodes_are_started_with_a_compiler_thread_that_never_exits()
    {
        var (formation, _) = await standard.Whole();

        var environment = await File.ReadAllTextAsync($"/proc/{formation.Node(Entry).Pid}/environ");

        Assert.Contains(
            KeepCompilerThread,
            environment.Split('\0').Where(v => v.StartsWith("DOTNET_", StringComparison.Ordinal))
        );
    }

    [Theory]
    [InlineData(Shortage.Files)]
    [InlineData(Shortage.Processor)]
    public async Task Writes_go_on_while_a_primary_lacks_something_and_it_is_in_sync_when_that_is_back(string script)
    {
        var (formation, before) = await standard.Whole();
        var primary = formation.Node(before.Primary()!);
        var logged = formation.LogOf(primary.Name).Length;
        await using var writer = new SteadyWriter(formation.Node(Entry).Http);
        await writer.More(20, MaxWait);

        await using (await Shortage.Begin(script, primary.Pid!.Value))
        {
            // Heartbeats, votes and the log go on for some time, and are asked for everything that they need.
            await writer.More(20, MaxWait);
            var switchover = await formation.Run("switchover", "--to", before.InSync().Single(n => n != primary.Name));
            // A throttled primary may already have handed over by itself.
            if (script != Shortage.Processor || !switchover.Error.Contains("is already", StringComparison.Ordinal))
                switchover.Succeeded();
            await writer.FirstAfter(before.Epoch(), MaxWait);
            await writer.More(20, MaxWait);
        }

        await formation.Until(
            Entry,
            c => c.InSync().Length == 2 && c.Reported(primary.Name) == "standby",
            "in sync again",
            MaxWait
        );
        await writer.Stop();
        Assert.DoesNotMatch("essential actor|stopped voting", formation.LogOf(primary.Name)[logged..]);
        Assert.Equal(0, writer.Failures);
        Assert.Empty(writer.MissingFrom(await formation.StateOf("app1")));
        Assert.Empty(writer.MissingFrom(await formation.StateOf("app2")));
    }

    [Fact]
    public async Task A_primary_whose_data_directory_is_gone_hands_over_and_ends()
    {
        var (formation, before) = await standard.Whole();
        var primary = formation.Node(before.Primary()!);
        var process = formation.ProcessOf(primary.Name);
        await using var writer = new SteadyWriter(formation.Node(Entry).Http);
        await writer.More(20, MaxWait);

        Directory.Delete(Path.Combine(formation.Directory, primary.Name), recursive: true);
        await writer.FirstAfter(before.Epoch(), MaxWait);
        await process.WaitForExit();
        await writer.More(20, MaxWait);
        var logged = formation.LogOf(primary.Name).Length;
        await formation.StartNode(primary.Name);
        // Until then, the formation has no majority if the next test kills a node.
        await StandardFormation.Until(
            () =>
                Task.FromResult(
                    formation.LogOf(primary.Name)[logged..].Contains("is voting again", StringComparison.Ordinal)
                ),
            "it votes again"
        );
        await formation.Until(Entry, c => c.InSync().Length == 2, "in sync again", MaxWait);
        await writer.Stop();

        Assert.Equal(0, writer.Failures);
        Assert.Empty(writer.MissingFrom(await formation.StateOf("app1")));
        Assert.Empty(writer.MissingFrom(await formation.StateOf("app2")));
    }
}
