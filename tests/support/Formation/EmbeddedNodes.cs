using Failover.Testing;

namespace Failover.Formation;

/// <summary>A program that embeds a node, as n0, n1 and n2. Each runs in a directory of its own, with its <c>node.conf</c>.</summary>
/// <param name="hostOf">The address of a node; null for loopback.</param>
public sealed class EmbeddedNodes(Func<int, string>? hostOf = null) : IAsyncDisposable
{
    public const int Count = 3;

    private readonly TemporaryDirectory _directory = new();
    private readonly int[] _remoting = FreePort.Take(Count);
    private readonly int[] _http = FreePort.Take(Count);
    private readonly List<NodeProcess> _processes = [];

    public static IEnumerable<int> All => Enumerable.Range(0, Count);

    public IReadOnlyList<NodeProcess> Processes => _processes;

    public NodeProcess this[int node] => _processes[node];

    public string Host(int node) => hostOf?.Invoke(node) ?? "127.0.0.1";

    public string Http(int node) => $"http://{Host(node)}:{_http[node]}";

    public int NodeOf(int pid) => _processes.FindIndex(process => process.Id == pid);

    /// <summary>A path in the parent of the nodes' directories, where they write their results.</summary>
    public string FileOf(string name) => _directory[name];

    /// <summary>Starts the next node.</summary>
    /// <param name="members">The nodes of its formation.</param>
    /// <param name="settings">Further HOCON.</param>
    public void Add(IEnumerable<string> command, IEnumerable<int> members, string settings = "")
    {
        var node = _processes.Count;
        var seeds = members.Select(member => $"\"akka.tcp://failover@{Host(member)}:{_remoting[member]}\"");
        _directory.Write(
            $"n{node}/node.conf",
            $$"""
            failover {
              node = n{{node}}, voters = [{{string.Join(
                ", ",
                members.Select(member => $"n{member}")
            )}}], data-dir = data
              http { host = "{{Host(node)}}", port = {{_http[node]}} }
              probe.host = "{{Host(node)}}"
              {{(hostOf is null ? "" : "insecure = on")}}
            }
            akka {
              remote.dot-netty.tcp { hostname = "{{Host(node)}}", port = {{_remoting[node]}} }
              cluster { roles = [data, monitor], seed-nodes = [{{string.Join(", ", seeds)}}] }
            }
            {{settings}}
            """
        );
        _processes.Add(NodeProcess.Start(FileOf($"n{node}"), FileOf($"n{node}.log"), command, []));
    }

    /// <summary>Starts all three as one formation.</summary>
    public void AddAll(string[] command, string settings = "")
    {
        while (_processes.Count < Count)
            Add(command, All, settings);
    }

    /// <summary>The complete lines of a file that is still being written, as words.</summary>
    public string[][] Read(string name)
    {
        if (!File.Exists(FileOf(name)))
            return [];
        using var file = new FileStream(FileOf(name), FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        using var reader = new StreamReader(file);
        return [.. reader.ReadToEnd().Split('\n')[..^1].Select(line => line.Split(' '))];
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in _processes)
            await process.DisposeAsync();
        _directory.Dispose();
    }
}
