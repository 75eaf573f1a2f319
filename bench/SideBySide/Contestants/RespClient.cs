using System.Net;
using Failover.Fixtures;

namespace Failover.Bench.SideBySide.Contestants;

/// <summary>The benchmark's operations on one Redis server. Connects when it is needed, and anew after an error.</summary>
/// <param name="port">Of the server; also what names its rule.</param>
/// <param name="waits">Whether a write counts only when a replica has confirmed it (<c>WAIT 1</c>).</param>
internal sealed class RespClient(int port, bool waits = false) : IClient
{
    /// <summary>Less than the time of an attempt, so that the server's answer ends it.</summary>
    private const string WaitsAtMost = "80";

    private RedisConversation? _connection;

    public async Task<long?> Write(string key, string value, CancellationToken cancellation)
    {
        if (!waits)
            return await Ask(cancellation, "SET", key, value) == "OK" ? port : null;
        var both = await Ask(cancellation, ["SET", key, value], ["WAIT", "1", WaitsAtMost]);
        return both[0] == "OK" && int.TryParse(both[1], out var copies) && copies > 0 ? port : null;
    }

    public async Task<IEnumerable<string>> Keys(CancellationToken cancellation) =>
        (await Ask(cancellation, "KEYS", "*")).Split(' ');

    /// <returns>The answer as text: a list's items with blanks between, an error with its minus sign.</returns>
    public async Task<string> Ask(CancellationToken cancellation, params string[] command) =>
        (await Ask(cancellation, [command]))[0];

    public void Dispose()
    {
        _connection?.Dispose();
        _connection = null;
    }

    /// <summary>Sends commands in one piece.</summary>
    private async Task<string[]> Ask(CancellationToken cancellation, params string[][] commands)
    {
        try
        {
            var connection = _connection ??= await RedisConversation.OpenAsync(
                new(IPAddress.Loopback, port),
                hasTls: false,
                cancellation
            );
            await connection.SendAsync(commands, cancellation);
            var answers = new string[commands.Length];
            for (var i = 0; i < answers.Length; i++)
                answers[i] = (await connection.ReadAsync(cancellation)).Text;
            return answers;
        }
        catch
        {
            // An answer that comes later would be taken for that of the next command.
            Dispose();
            throw;
        }
    }
}
