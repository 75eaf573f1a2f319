using System.Diagnostics;
using System.Globalization;
using System.Net.Http.Headers;
using System.Text;
using Failover.Formation;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>What one write costs each node: thread switches, processor time, allocations, messages, and how many share a batch.</summary>
internal static class Cost
{
    private const int Keys = 1_000;
    private static readonly int[] Clients = [1, 16, 64];
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(4);
    private static readonly byte[] Value = Encoding.ASCII.GetBytes($$"""{"value":"{{new string('v', 100)}}"}""");

    public static Task<Row> Run(Order order) => Stage.On(order.Options, formation => Run(order, formation));

    private static async Task<Row> Run(Order order, LocalFormation formation)
    {
        var copies = Stage.DataNodes(formation).Length;
        var settled = await formation.Until(
            Stage.Entry(formation),
            c => c.InSync().Length == copies && c.AllAreMembers(),
            "all in sync, and members",
            Stage.Timeout
        );
        var primary = settled.Primary()!;
        // Whatever compiles as it runs has done so then.
        await Write(formation.Node(primary).Http, Clients[1], Duration);

        Console.WriteLine("clients  writes/s  node      switches  CPU µs  allocated  messages  batch");
        var all = 0L;
        foreach (var clients in Clients)
        {
            // The median of the rounds by writes per second: its nodes' figures belong together.
            var rounds = new List<(long Writes, IReadOnlyList<Usage> Nodes)>();
            for (var round = 0; round < order.Rounds; round++)
            {
                var before = await Usages();
                var writes = await Write(formation.Node(primary).Http, clients, Duration);
                var after = await Usages();
                rounds.Add((writes, [.. after.Zip(before, (a, b) => a.Since(b))]));
                all += writes;
            }

            var (count, nodes) = rounds.OrderBy(r => r.Writes).ElementAt(rounds.Count / 2);
            foreach (var node in nodes)
                Console.WriteLine(node.Line(clients, count, count / Duration.TotalSeconds));
        }

        return new Row("cost", [("writes", Row.Number(all))], []);

        async Task<IReadOnlyList<Usage>> Usages()
        {
            var usages = new List<Usage>();
            foreach (var node in formation.Nodes)
                usages.Add(await Usage.Of(node, isPrimary: node.Name == primary, formation.Http));
            return usages;
        }
    }

    /// <returns>How many were acknowledged.</returns>
    public static async Task<long> Write(string endpoint, int clients, TimeSpan duration)
    {
        var counts = await Task.WhenAll(Enumerable.Range(0, clients).Select(i => Task.Run(() => Write(i))));
        return counts.Sum();

        async Task<long> Write(int client)
        {
            using var http = new HttpClient();
            var random = new Random(client);
            var start = Stopwatch.GetTimestamp();
            var count = 0L;
            while (Stopwatch.GetElapsedTime(start) < duration)
            {
                using var body = new ByteArrayContent(Value);
                body.Headers.ContentType = new MediaTypeHeaderValue("application/json");
                using var answer = await http.PutAsync($"{endpoint}/kv-store/v1/kv/key-{random.Next(Keys)}", body);
                answer.EnsureSuccessStatusCode();
                count++;
            }

            return count;
        }
    }

    /// <summary>What a node's process has used so far, or between two looks.</summary>
    private sealed record Usage(
        string Node,
        bool IsPrimary,
        long Switches,
        TimeSpan Cpu,
        double Allocated,
        double Messages,
        double Batches,
        double Batched
    )
    {
        public static async Task<Usage> Of(RunningNode node, bool isPrimary, HttpClient http)
        {
            var metrics = await http.GetStringAsync($"{node.Http}/metrics");
            return new Usage(
                node.Name,
                isPrimary,
                Directory.GetDirectories($"/proc/{node.Pid}/task").Sum(SwitchesOf),
                Process.GetProcessById(node.Pid!.Value).TotalProcessorTime,
                Metric("failover_allocated_bytes_total"),
                Metric("failover_replication_messages_total"),
                Metric("failover_replication_batch_entries_count"),
                Metric("failover_replication_batch_entries_sum")
            );

            double Metric(string name) =>
                metrics.Split('\n').FirstOrDefault(l => l.StartsWith($"{name} ", StringComparison.Ordinal)) is { } line
                    ? double.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture)
                    : 0;
        }

        private static long SwitchesOf(string task)
        {
            try
            {
                return File.ReadLines($"{task}/status")
                    .Where(l => l.Contains("ctxt_switches", StringComparison.Ordinal))
                    .Sum(l => long.Parse(l.Split(':')[1], CultureInfo.InvariantCulture));
            }
            catch (IOException)
            {
                return 0; // It has just ended.
            }
        }

        public Usage Since(Usage before) =>
            this with
            {
                Switches = Switches - before.Switches,
                Cpu = Cpu - before.Cpu,
                Allocated = Allocated - before.Allocated,
                Messages = Messages - before.Messages,
                Batches = Batches - before.Batches,
                Batched = Batched - before.Batched,
            };

        public string Line(int clients, long writes, double perSecond) =>
            string.Create(
                CultureInfo.InvariantCulture,
                $"{clients, 7}  {perSecond, 8:0}  {Node + (IsPrimary ? "*" : ""), -8}  {(double)Switches / writes, 8:0.0}  {Cpu.TotalMicroseconds / writes, 6:0}  {Allocated / writes / 1024, 6:0.0} KB  {Messages / writes, 8:0.00}  {Batched / Math.Max(1, Batches), 5:0.0}"
            );
    }
}
