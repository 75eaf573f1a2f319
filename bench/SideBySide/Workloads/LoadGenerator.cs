using System.Buffers;
using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Failover.Bench.SideBySide.Contestants;
using Failover.Fixtures;
using Failover.Formation;

namespace Failover.Bench.SideBySide.Workloads;

/// <param name="P99">The latency of one batch.</param>
/// <param name="GeneratorCpu">The share of one core that the generator used.</param>
internal sealed record Throughput(double PerSecond, TimeSpan P99, double GeneratorCpu);

/// <summary>Closed-loop load from one thread. Requests are encoded in advance, so a batch costs one send and one receive.</summary>
/// <param name="suffix">Commands that end each batch, such as <c>WAIT</c>.</param>
internal sealed class LoadGenerator(Workload workload, int port, params string[][] suffix)
{
    private const int MaxPrimedKeys = 10_000;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Stall = TimeSpan.FromMilliseconds(3);

    private readonly byte[][] _operations =
    [
        .. Enumerable.Range(0, workload.Keys).Shuffle().Select(n => RedisConversation.Encode(workload.Operation(n))),
    ];
    private readonly byte[] _suffix = RedisConversation.Encode(suffix);
    private readonly int _replies = workload.Depth * workload.Operation(0).Length + suffix.Length;
    private readonly ArrayBufferWriter<byte> _batch = new();
    private long _sent;

    /// <summary>The first run lasts until it has used every key, up to a limit.</summary>
    public Throughput Run(TimeSpan duration)
    {
        var connections = new Dictionary<Socket, Connection>();
        try
        {
            while (connections.Count < workload.Connections)
            {
                var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)
                {
                    NoDelay = true,
                };
                socket.Connect(IPAddress.Loopback, port);
                connections.Add(socket, new(Secure(new NetworkStream(socket, ownsSocket: true))));
            }

            return Measure(connections, duration);
        }
        finally
        {
            foreach (var connection in connections.Values)
                connection.Stream.Dispose();
        }
    }

    private static Stream Secure(NetworkStream plain)
    {
        if (FormationTls.Current is null)
            return plain;
        var secured = new SslStream(plain);
        secured.AuthenticateAsClient("127.0.0.1");
        // Session tickets would otherwise make the socket readable before a reply has arrived.
        secured.Write("PING\r\n"u8);
        secured.ReadExactly(new byte["+PONG\r\n".Length]);
        return secured;
    }

    private Throughput Measure(Dictionary<Socket, Connection> connections, TimeSpan duration)
    {
        var (latencies, ready) = (new List<TimeSpan>(), new List<Socket>());
        using var spare = suffix is [["WAITAOF", ..]] ? new TcpClient("127.0.0.1", port) { NoDelay = true } : null;
        using var prompter = spare is null ? null : Secure(spare.GetStream());
        var (clock, cpu) = (Stopwatch.StartNew(), Environment.CpuUsage.TotalTime);
        foreach (var connection in connections.Values)
            Send(connection);
        while (clock.Elapsed < duration || _sent < Math.Min(workload.Keys, MaxPrimedKeys) || latencies.Count == 0)
        {
            Await(connections.Keys, ready, prompter);
            foreach (var socket in ready)
            {
                var connection = connections[socket];
                if (!connection.Receive())
                    continue;
                latencies.Add(Stopwatch.GetElapsedTime(connection.SentAt));
                Send(connection);
            }
        }

        var (elapsed, used) = (clock.Elapsed, Environment.CpuUsage.TotalTime - cpu);
        return new(
            latencies.Count * workload.Depth / elapsed.TotalSeconds,
            Quantile.Of(latencies, 0.99),
            used / elapsed
        );
    }

    /// <summary>
    /// A Redis replica reports its fsync once a second, or when another client starts to wait. If all connections wait for the same
    /// fsync, Redis idles. An unsatisfiable WAIT on a spare connection then requests the report.
    /// </summary>
    private static void Await(IEnumerable<Socket> sockets, List<Socket> ready, Stream? prompter)
    {
        ready.Clear();
        for (var started = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(started) < Timeout; )
        {
            ready.AddRange(sockets);
            Socket.Select(ready, null, null, prompter is null ? Timeout : Stall);
            if (ready.Count > 0)
                return;
            prompter?.Write("WAIT 2 1\r\n"u8);
        }

        throw new TimeoutException($"no reply within {Timeout.TotalSeconds} s");
    }

    private void Send(Connection connection)
    {
        _batch.ResetWrittenCount();
        for (var i = 0; i < workload.Depth; i++)
            _batch.Write(_operations[_sent++ % _operations.Length]);
        _batch.Write(_suffix);
        connection.Expect(_replies);
        connection.Stream.Write(_batch.WrittenSpan);
    }

    private sealed class Connection(Stream stream)
    {
        private readonly ArrayBufferWriter<byte> _input = new();
        private ReplyCounter _counter;

        public Stream Stream => stream;

        public long SentAt { get; private set; }

        public void Expect(int replies)
        {
            _input.ResetWrittenCount();
            (_counter, SentAt) = (new(replies), Stopwatch.GetTimestamp());
        }

        /// <returns>Whether all replies have arrived.</returns>
        public bool Receive()
        {
            var length = stream.Read(_input.GetSpan(8192));
            _input.Advance(length > 0 ? length : throw new IOException("the server closed the connection"));
            return _counter.IsComplete(_input.WrittenSpan);
        }
    }
}
