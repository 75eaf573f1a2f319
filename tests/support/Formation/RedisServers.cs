using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using System.Text;

namespace Failover.Formation;

public sealed class RedisServers : HandledServers
{
    public const string Package = "redis-server";
    public const string Program = "/usr/bin/redis-server";

    private readonly Dictionary<string, Process> _servers = [];
    private readonly ConcurrentDictionary<string, TcpClient> _clients = [];

    public override Task Start()
    {
        foreach (var node in Nodes)
            StartServer(node);
        return StartFormation("redis", "");
    }

    public override Task BringBack(string node)
    {
        StartServer(node);
        return base.BringBack(node);
    }

    /// <summary>Kills and starts only the server, which saves nothing.</summary>
    public async Task RestartEmpty(string node)
    {
        _servers[node].Kill();
        await _servers[node].WaitForExitAsync();
        // A full synchronization leaves a snapshot, even without `save`.
        File.Delete(Path.Combine(Folder, "dump.rdb"));
        StartServer(node);
    }

    public override async Task Add(string node, int number)
    {
        string answer;
        try
        {
            if (!_clients.TryGetValue(node, out var client))
                _clients[node] = client = new TcpClient("127.0.0.1", PortOf(node)) { NoDelay = true };
            await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"SADD numbers {number}\r\n"));
            var bytes = new byte[100];
            answer = Encoding.ASCII.GetString(bytes, 0, await client.GetStream().ReadAsync(bytes));
        }
        catch (Exception lost) when (lost is SocketException or IOException)
        {
            answer = lost.Message;
        }

        if (answer is [':', ..])
            return;
        if (_clients.TryRemove(node, out var refused))
            refused.Dispose();
        throw new IOException(answer);
    }

    public override async Task<IReadOnlyCollection<int>> NumbersAt(string node) =>
        [
            .. (await Run("redis-cli", "-p", $"{PortOf(node)}", "smembers", "numbers"))
                .Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(line => int.Parse(line, CultureInfo.InvariantCulture)),
        ];

    public override int ServerOf(string node) => _servers[node].Id;

    protected override async Task StopServers()
    {
        foreach (var server in _servers.Values)
        {
            server.Kill();
            await server.WaitForExitAsync();
        }
    }

    private void StartServer(string node) =>
        _servers[node] = Process.Start(
            Program,
            $"--port {PortOf(node)} --bind 127.0.0.1 --dir {Folder} --save \"\" --logfile {node}.log --replicaof 127.0.0.1 1 --repl-diskless-sync-delay 0"
        );
}
