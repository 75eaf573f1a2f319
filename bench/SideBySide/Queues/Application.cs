using System.Diagnostics;
using System.Globalization;
using Failover.Formation;

namespace Failover.Bench.SideBySide.Queues;

/// <summary>The producer and the workers of one framework. A worker that exits is restarted, as systemd would.</summary>
/// <remarks>One request at a time.</remarks>
internal sealed class Application : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly string _directory;
    private readonly string _sentinels;
    private readonly Process _producer;
    private readonly Task _workers;
    private int _restarts;

    private Application(Framework framework, string directory, string sentinels)
    {
        (_directory, _sentinels) = (directory, sentinels);
        _producer = Launch("""exec "$@" 2>>producer.log""", framework.Producer);
        _workers = Task.WhenAll(framework.Workers.Select(Supervise));
    }

    public int Restarts => Volatile.Read(ref _restarts);

    /// <param name="directory">Is created, and receives the programs and their logs.</param>
    public static async Task<Application> Start(Framework framework, string directory, IEnumerable<int> sentinels)
    {
        Directory.CreateDirectory(directory);
        foreach (var file in Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "Queues", "Programs")))
            File.Copy(file, Path.Combine(directory, Path.GetFileName(file)));
        await File.WriteAllTextAsync(Path.Combine(directory, "runs"), "");
        if (framework.NeedsNpm)
        {
            string[] install = ["install", "--prefix", directory, "--no-audit", "--no-fund"];
            (await CommandLine.Run("npm", install, TimeSpan.FromMinutes(5))).Succeeded();
        }
        return new Application(framework, directory, string.Join(',', sentinels.Select(port => $"127.0.0.1:{port}")));
    }

    /// <returns>Whether it was acknowledged. If not, the job may or may not be stored.</returns>
    public async Task<bool> Enqueue(string queue, int id, int delaySeconds, bool failsOnce, CancellationToken stop) =>
        await Request($"enqueue {queue} {id} {delaySeconds} {(failsOnce ? 1 : 0)}", stop) is not null;

    /// <summary>The jobs of a queue that are stored and unfinished.</summary>
    public async Task<HashSet<int>> Stored(string queue, CancellationToken stop)
    {
        while (true)
        {
            if (await Request($"list {queue}", stop) is { } ids)
                return [.. ids.Select(id => int.Parse(id, CultureInfo.InvariantCulture))];
            await Task.Delay(200, stop);
        }
    }

    /// <summary>The successful runs so far. A line that is still being written is left out.</summary>
    public JobEvent[] Runs() =>
        [
            .. from line in File.ReadAllText(Path.Combine(_directory, "runs")).Split('\n')[..^1]
            let numbers = Array.ConvertAll(line.Split(' '), long.Parse)
            select new JobEvent((int)numbers[0], DateTimeOffset.FromUnixTimeMilliseconds(numbers[1])),
        ];

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _workers;
        _producer.Kill(entireProcessTree: true);
        await _producer.WaitForExitAsync();
        _producer.Dispose();
        _stop.Dispose();
    }

    private async Task<string[]?> Request(string request, CancellationToken stop)
    {
        await _producer.StandardInput.WriteLineAsync(request);
        return (await _producer.StandardOutput.ReadLineAsync(stop))?.Split(' ') switch
        {
            ["ok", .. var ids] => ids,
            ["error"] => null,
            _ => throw new InvalidOperationException($"the producer in {_directory} did not reply to '{request}'"),
        };
    }

    private async Task Supervise(string[] command)
    {
        while (!_stop.IsCancellationRequested)
        {
            using var worker = Launch("""exec "$@" >>workers.log 2>&1""", command);
            try
            {
                await worker.WaitForExitAsync(_stop.Token);
                Interlocked.Increment(ref _restarts);
                await Task.Delay(100, _stop.Token);
            }
            catch (OperationCanceledException)
            {
                worker.Kill(entireProcessTree: true);
                await worker.WaitForExitAsync();
            }
        }
    }

    private Process Launch(string script, string[] command) =>
        Process.Start(
            new ProcessStartInfo("/bin/sh", ["-c", script, "sh", .. command])
            {
                WorkingDirectory = _directory,
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                Environment = { ["SENTINELS"] = _sentinels },
            }
        )!;
}
