using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Failover.Bench.SideBySide.Contestants;

/// <summary>Speaks Redis's protocol with one server. Connects when it is needed, and anew after an error.</summary>
/// <param name="port">Of the server; also what names its rule.</param>
/// <param name="waits">Whether a write counts only when a replica has confirmed it (<c>WAIT 1</c>).</param>
internal sealed class RespClient(int port, bool waits = false) : IClient
{
    /// <summary>Less than the time of an attempt, so that the server's answer ends it.</summary>
    private const string WaitsAtMost = "80";

    private TcpClient? _connection;
    private StreamReader? _answers;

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
            if (_connection is null)
            {
                _connection = new TcpClient { NoDelay = true };
                await _connection.ConnectAsync(IPAddress.Loopback, port, cancellation);
                _answers = new StreamReader(_connection.GetStream(), Encoding.ASCII);
            }
            await _connection.GetStream().WriteAsync(Encode(commands), cancellation);
            var answers = new string[commands.Length];
            for (var i = 0; i < answers.Length; i++)
                answers[i] = await Answer(_answers!, cancellation);
            return answers;
        }
        catch
        {
            // An answer that comes later would be taken for that of the next command.
            Dispose();
            throw;
        }
    }

    internal static byte[] Encode(params string[][] commands)
    {
        var text = new StringBuilder();
        foreach (var command in commands)
        {
            text.Append(CultureInfo.InvariantCulture, $"*{command.Length}\r\n");
            foreach (var word in command)
                text.Append(CultureInfo.InvariantCulture, $"${word.Length}\r\n{word}\r\n");
        }
        return Encoding.ASCII.GetBytes(text.ToString());
    }

    internal static async Task<string> Answer(StreamReader answers, CancellationToken cancellation)
    {
        var line = await answers.ReadLineAsync(cancellation)
            ?? throw new IOException("the server closed the connection");
        if (line[0] is '+' or ':')
            return line[1..];
        if (line[0] == '-' || !int.TryParse(line[1..], out var length) || length < 0)
            return line;
        if (line[0] == '*')
        {
            var items = new string[length];
            for (var i = 0; i < length; i++)
                items[i] = await Answer(answers, cancellation);
            return string.Join(' ', items);
        }

        var text = new char[length + 2];
        await answers.ReadBlockAsync(text, cancellation);
        return new string(text, 0, length);
    }
}
