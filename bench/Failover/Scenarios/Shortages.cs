using System.Diagnostics;
using System.Globalization;
using System.Net.Http.Json;
using System.Text.Json;
using Failover.Formation;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>Takes one thing away from the primary of a formation under steady writes, and gives it back.</summary>
/// <remarks>A node that has ended is started again at once, as an init system does.</remarks>
internal static class Shortages
{
    private static readonly TimeSpan Lasts = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>A longer one is told with what the nodes wrote meanwhile.</summary>
    private static readonly TimeSpan Remarkable = TimeSpan.FromSeconds(0.5);

    /// <summary>A second to step aside, and what a failover may take on a busy machine.</summary>
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(1.5);

    public static IEnumerable<Scenario> All =>
        Need.All.Select(need => new Scenario(
            $"shortage-{need.Name.Split(' ')[^1]}",
            $"the primary lacks {need.Name} for {Lasts.TotalSeconds} s",
            1,
            2,
            order => Run(need, order)
        ));

    private static async Task<Row> Run(Need need, Order order)
    {
        if (need.IsShared && !Seclusion.IsHere)
            return NotHere(need, Seclusion.WhyNot);
        try
        {
            return await Stage.On(order.Options, formation => Run(need, order, formation));
        }
        catch (NotSupportedException reason)
        {
            return NotHere(need, reason.Message);
        }
    }

    private static Row NotHere(Need need, string why) =>
        new("shortage", [("of", need.Name), ("cannot be had here", why)], []);

    private static async Task<Row> Run(Need need, Order order, LocalFormation formation)
    {
        await using var prepared = await need.Begin(formation, order.Options);
        var entry = Stage.Entry(formation);
        await formation.Until(entry, IsWhole, "all in sync", Stage.Timeout);
        await using var crowd = new WriterCrowd([formation.Node(entry).Http], order.Writers);
        await crowd.More(200, Stage.Timeout);
        var before = await formation.Until(entry, IsWhole, "all in sync", Stage.Timeout);
        var primary = formation.Node(before.Primary()!);

        using var enough = new CancellationTokenSource();
        var watch = new Watch(formation, primary);
        // From now on there is a connection to ask on.
        await watch.Ask();
        var (takenAt, began) = (Stopwatch.GetTimestamp(), DateTime.Now);
        await using (await need.From(formation, primary))
        {
            enough.CancelAfter(Lasts);
            await Task.WhenAll(
                watch.Until(() => enough.IsCancellationRequested),
                need.WritesMuch ? WriteMuch(formation, entry, enough.Token) : Task.CompletedTask
            );
        }

        var (back, during, ended) = (Stopwatch.GetTimestamp(), await formation.ClusterFrom(entry), watch.Ended);
        var (isWhole, wasRestarted) = (false, false);
        await watch.Until(() => isWhole || Stopwatch.GetElapsedTime(back) > Stage.Timeout, Look);
        var rejoined = Stopwatch.GetElapsedTime(back);
        if (!isWhole)
            throw new TimeoutException($"{primary.Name} did not come back after a lack of {need.Name}");
        await crowd.More(20, Stage.Timeout);
        var pause = crowd.MaxPause(takenAt, Stopwatch.GetTimestamp());
        await crowd.Stop();
        if (pause > Remarkable)
            Console.Error.WriteLine(
                $"{need.Name}: {Row.Ms(pause)}: {Stage.LogsBetween(formation, began, began + Lasts + MaxPause)}"
            );
        return await Check();

        async Task Look()
        {
            var cluster = await formation.ClusterFrom(entry);
            var reported = cluster?.Reported(primary.Name);
            isWhole = reported is "primary" or "standby" && IsWhole(cluster!.Value);
            if (reported != "failed" || wasRestarted)
                return;
            // It stays up and says why, and does not trust its disk again: that is for an operator to decide.
            formation.Kill(primary.Name);
            wasRestarted = true;
        }

        async Task<Row> Check()
        {
            var copies = await Stage.Copies(formation);
            var lost = copies.Max(crowd.MissingFrom);
            string?[] broken =
            [
                lost > 0 ? $"{lost} acknowledged writes are missing from a replica" : null,
                copies.Distinct().Count() > 1 ? "the replicas differ" : null,
                crowd.Failures > 0 ? $"{crowd.Failures} requests failed" : null,
                pause > MaxPause ? $"no write was acknowledged for {Row.Ms(pause)}" : null,
            ];
            return new Row(
                "shortage",
                [
                    ("of", need.Name.PadRight(Need.All.Max(n => n.Name.Length))),
                    ("failed", Row.Number(crowd.Failures)),
                    ("longest pause", Row.Ms(pause)),
                    ("stepped aside", during?.Epoch() > before.Epoch() ? "yes" : "no"),
                    ("ended", ended > 0 ? "yes" : "no"),
                    ("in sync again", Row.Ms(rejoined) + (wasRestarted ? ", restarted" : "")),
                    ("acked", Row.Number(crowd.Acknowledged)),
                    ("lost", Row.Number(lost)),
                    ("it says", ended > 0 ? LastWords(formation.LogOf(primary.Name)) : watch.Said),
                ],
                [.. broken.OfType<string>()]
            );
        }
    }

    /// <summary>The last line that the node wrote before it was started again.</summary>
    private static string LastWords(string log)
    {
        var previous = log[..log.LastIndexOf("==== started", StringComparison.Ordinal)];
        // The stack of a program that breaks follows its reason.
        return previous
            .Split('\n')
            .LastOrDefault(line => line.Length > 0 && !line.StartsWith("   at ", StringComparison.Ordinal))
            ?? "";
    }

    private static bool IsWhole(JsonElement cluster) => cluster.InSync().Length == 2 && cluster.Serves();

    /// <summary>Some 8 MiB a second.</summary>
    private static async Task WriteMuch(LocalFormation formation, string entry, CancellationToken enough)
    {
        var value = new string('x', 800_000);
        for (var i = 0; !enough.IsCancellationRequested; i++)
        {
            var key = string.Create(CultureInfo.InvariantCulture, $"large-{i % 20}");
            using var answer = await formation.Http.PutAsJsonAsync(
                $"{formation.Node(entry).Http}/kv-store/v1/kv/{key}",
                new { value },
                CancellationToken.None
            );
            await Task.Delay(PollInterval, CancellationToken.None);
        }
    }

    /// <summary>Looks after the data nodes, and listens to one of them.</summary>
    private sealed class Watch(LocalFormation formation, RunningNode node)
    {
        private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

        /// <summary>How often the node's process has ended.</summary>
        public int Ended { get; private set; }

        /// <summary>The last problem that its <c>/health</c> told.</summary>
        public string Said { get; private set; } = "healthy";

        public async Task Until(Func<bool> isDone, Func<Task>? look = null)
        {
            while (!isDone())
            {
                await Ask();
                foreach (var each in formation.Nodes.Where(n => n.Pid is { } pid && HasEnded(pid)))
                {
                    Ended += each.Name == node.Name ? 1 : 0;
                    // It may fail again for the same reason.
                    await formation.Run("start", each.Name);
                }

                await (look?.Invoke() ?? Task.CompletedTask);
                await Task.Delay(PollInterval);
            }
        }

        public async Task Ask()
        {
            using var timeout = new CancellationTokenSource(Timeout);
            try
            {
                using var answer = await formation.Http.GetAsync($"{node.Http}/health", timeout.Token);
                if (!answer.IsSuccessStatusCode)
                    Said = (await answer.Content.ReadFromJsonAsync<JsonElement>(timeout.Token))
                        .GetProperty("detail")
                        .GetString()
                        ?? "";
            }
            catch (Exception silent) when (silent is HttpRequestException or OperationCanceledException)
            {
                if (Said == "healthy")
                    Said = "no answer";
            }
        }

        /// <summary>Its command line is empty from then on, even if nobody asks for its exit code.</summary>
        private static bool HasEnded(int pid)
        {
            try
            {
                return File.ReadAllText($"/proc/{pid}/cmdline").Length == 0;
            }
            catch (IOException)
            {
                return true;
            }
        }
    }
}
