using System.Diagnostics;

namespace Failover.PostgresChaos;

/// <summary>Injects the faults in shuffled rounds, one at a time, and stops at the first one with a violation.</summary>
internal sealed class ChaosRun(Options options, TextWriter output)
{
    private const int WritersPerServer = 2;

    private readonly Random _random = new(options.Seed);
    private readonly Ledger _ledger = new();
    private readonly Stopwatch _clock = new();
    private readonly List<Outcome> _outcomes = [];
    private readonly List<string> _violations = [];
    private readonly List<string> _printed = [];
    private string _phase = "setup failed";

    /// <param name="Gap">The longest time without an acknowledged commit.</param>
    /// <param name="Recovery">From the end of the fault until all checks of the recovery had passed.</param>
    private sealed record Outcome(string Fault, bool Moved, TimeSpan Gap, TimeSpan Recovery);

    /// <returns>Whether every fault ran at least once, and every check passed.</returns>
    public async Task<bool> Run(CancellationToken interrupted)
    {
        Print($"seed {options.Seed}");
        using var stop = new CancellationTokenSource();
        List<Task> writers = [];
        await using (var deployment = new Deployment())
        {
            try
            {
                await deployment.Start();
                foreach (
                    var machine in deployment.Machines.SelectMany(each => Enumerable.Repeat(each, WritersPerServer))
                )
                    writers.Add(new Writer(machine, _ledger).Run(stop.Token));
                await RunRounds(deployment, interrupted);
            }
            catch (Exception failed)
            {
                _violations.Add(
                    interrupted.IsCancellationRequested
                        ? "interrupted"
                        : $"{_phase}: {(failed is TimeoutException ? failed.Message : failed.ToString())}"
                );
            }

            await stop.CancelAsync();
            if (_ledger.Overlap is { } overlap)
                _violations.Add($"two writers: {overlap}");
            _violations.AddRange(writers.Where(w => w.IsFaulted).Select(w => $"a client failed: {w.Exception}"));
            Report();
            if (_violations.Count > 0)
                await KeepLogs(deployment);
        }

        await Task.WhenAll(writers).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _violations.Count == 0;
    }

    private async Task RunRounds(Deployment deployment, CancellationToken interrupted)
    {
        var inspector = new Inspector(deployment, _ledger, interrupted);
        var primary = await inspector.AwaitRecovery();
        inspector.Timeout = options.Timeout;
        _clock.Start();
        foreach (var fault in Schedule())
        {
            Print($"{DateTime.UtcNow:HH:mm:ss.f}  {fault.Name}, with {primary.Name} as the primary");
            _ledger.TakeLongestGap();
            _phase = $"no service during {fault.Name}";
            await fault.Inject(
                new Incident(deployment, inspector, _ledger, primary, new Random(_random.Next()), Note, interrupted)
            );
            if (_ledger.Overlap is not null)
                return;

            Note("the fault has ended");
            var recovery = Stopwatch.StartNew();
            _phase = $"no recovery from {fault.Name}";
            var next = await inspector.AwaitRecovery();
            var outcome = new Outcome(fault.Name, next != primary, _ledger.TakeLongestGap(), recovery.Elapsed);
            Note($"all are in sync with {next.Name}; no commits for {outcome.Gap.TotalSeconds:0.0} s");

            _phase = $"loss after {fault.Name}";
            await inspector.AwaitNoLoss();
            _outcomes.Add(outcome);
            primary = next;
        }
    }

    private IEnumerable<Fault> Schedule()
    {
        for (var round = 0; ; round++)
        {
            Fault[] faults = [.. options.Faults];
            _random.Shuffle(faults);
            foreach (var fault in faults)
            {
                if (_ledger.Overlap is not null || (round > 0 && _clock.Elapsed >= options.Duration))
                    yield break;
                yield return fault;
            }
        }
    }

    private void Report()
    {
        Print($"\n{"fault", -20} runs  new primary  longest gap  longest recovery");
        foreach (var runs in _outcomes.GroupBy(outcome => outcome.Fault).OrderBy(g => g.Key, StringComparer.Ordinal))
        {
            var (gap, recovery) = (runs.Max(run => run.Gap), runs.Max(run => run.Recovery));
            Print(
                $"{runs.Key, -20} {runs.Count(), 4}  {runs.Count(run => run.Moved), 11}  {gap.TotalSeconds, 9:0.0} s  {recovery.TotalSeconds, 14:0.0} s"
            );
        }

        _violations.ForEach(violation => Print($"violation: {violation}"));
        Print(
            $"{(_violations.Count > 0 ? "FAILED" : "passed")}: seed {options.Seed}, {_outcomes.Count} faults survived in "
                + $"{_clock.Elapsed.TotalSeconds:0} s, {_ledger.Acknowledged.Length} commits acknowledged"
        );
        Print($"replay: {options.ReplayCommand}");
    }

    private async Task KeepLogs(Deployment deployment)
    {
        var directory = Directory.CreateTempSubdirectory($"postgres-chaos-{options.Seed}-").FullName;
        Print($"logs: {directory}");
        await File.WriteAllLinesAsync(Path.Combine(directory, "run.txt"), _printed);
        await deployment.KeepLogs(directory);
    }

    private void Note(string step) => Print($"{DateTime.UtcNow:HH:mm:ss.f}    {step}");

    private void Print(string line)
    {
        _printed.Add(line);
        output.WriteLine(line);
    }
}
