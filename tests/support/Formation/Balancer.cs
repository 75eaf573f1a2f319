using System.Diagnostics;
using System.Text.RegularExpressions;
using Failover.Testing;

namespace Failover.Formation;

/// <summary>HAProxy or nginx before a formation. It runs the file from deploy, in which only the ports are changed.</summary>
public sealed partial class Balancer : IAsyncDisposable
{
    private readonly Process _process;

    private Balancer(Process process, string address) => (_process, Http) = (process, $"http://{address}");

    public static IReadOnlyList<string> Kinds { get; } = ["haproxy", "nginx"];

    /// <summary>Where clients go.</summary>
    public string Http { get; }

    [GeneratedRegex(@"127\.0\.0\.1:(\d+)")]
    private static partial Regex Address { get; }

    /// <exception cref="InvalidOperationException">It is not installed, or refuses the file.</exception>
    public static Task<Balancer> Before(LocalFormation formation, string kind) =>
        Before([.. formation.Nodes.Select(n => n.Http)], formation.Directory, kind);

    /// <inheritdoc cref="Before(LocalFormation, string)"/>
    public static async Task<Balancer> Before(IReadOnlyList<string> nodes, string directory, string kind)
    {
        var program = $"/usr/sbin/{kind}";
        if (!File.Exists(program))
            throw new InvalidOperationException($"there is no {program}; apt-get install {kind}");
        var name = kind == "nginx" ? "nginx.conf" : "haproxy.cfg";
        var shipped = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "deploy", name));
        var addresses = nodes.Index().ToDictionary(n => $"{8080 + n.Index}", n => new Uri(n.Item).Authority);
        foreach (Match found in Address.Matches(shipped))
            addresses.TryAdd(found.Groups[1].Value, $"127.0.0.1:{FreePort.Take()}");
        var file = Path.Combine(directory, name);
        await File.WriteAllTextAsync(file, Address.Replace(shipped, found => addresses[found.Groups[1].Value]));

        string[] arguments = kind == "nginx" ? ["-p", directory, "-c", file, "-g", "daemon off;"] : ["-f", file];
        var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardError = true })!;
        var said = process.StandardError.ReadToEndAsync();
        var balancer = new Balancer(process, addresses["5000"]);
        using var first = new SessionClient("first", [balancer.Http]);
        if (await first.Get("nothing", CancellationToken.None) is SessionAnswer.Found)
            return balancer;
        await balancer.DisposeAsync();
        throw new InvalidOperationException($"{kind} does not answer: {await said}");
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill(entireProcessTree: true);
        await _process.WaitForExitAsync();
        _process.Dispose();
    }
}
