using System.Globalization;
using System.Net.Sockets;
using System.Text;

namespace Failover.Fixtures;

/// <summary>One connection to a server that speaks Redis' protocol. Answers are given as they came, each byte a character.</summary>
internal sealed class RedisConversation : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private readonly NetworkStream _output;
    private readonly BufferedStream _input;

    private RedisConversation(Socket socket)
    {
        _output = new NetworkStream(socket, ownsSocket: true);
        _input = new BufferedStream(_output);
    }

    /// <summary>Text that a person can read, for any bytes.</summary>
    public static string Show(string bytes) =>
        string.Concat(bytes.Select(letter => letter is >= ' ' and <= '~' ? $"{letter}" : $"\\x{(int)letter:x2}"));

    public static string Tell(string what, string expected, string actual) =>
        $"{Show(what)}\n  Redis: {Show(expected)}\n  here:  {Show(actual)}";

    public static Task<RedisConversation> With(System.Net.EndPoint server) => Task.Run(() => Open(server));

    public static RedisConversation Open(System.Net.EndPoint server)
    {
        var socket = new Socket(
            server.AddressFamily,
            SocketType.Stream,
            server is UnixDomainSocketEndPoint ? ProtocolType.Unspecified : ProtocolType.Tcp
        );
        socket.Connect(server);
        socket.ReceiveTimeout = socket.SendTimeout = (int)Timeout.TotalMilliseconds;
        return new RedisConversation(socket);
    }

    public string Ask(params IReadOnlyCollection<string> words)
    {
        Send(words);
        return Read();
    }

    /// <summary>The server cannot tell this from a close, but replies can still be read.</summary>
    public void HalfClose() => _output.Socket.Shutdown(SocketShutdown.Send);

    /// <summary>Does not wait for the reply.</summary>
    public void Send(params IReadOnlyCollection<string> words)
    {
        var request = new StringBuilder($"*{words.Count}\r\n");
        foreach (var word in words)
            request.Append(CultureInfo.InvariantCulture, $"${word.Length}\r\n{word}\r\n");
        _output.Write(Encoding.Latin1.GetBytes(request.ToString()));
    }

    /// <summary>Sends what may be no request at all.</summary>
    public string Say(string bytes)
    {
        _output.Write(Encoding.Latin1.GetBytes(bytes));
        return Read();
    }

    public string Read()
    {
        var answer = new StringBuilder();
        for (var missing = 1; missing > 0; missing--)
        {
            var line = ReadLine();
            answer.Append(line).Append('|');
            var size = line.Length > 1 && int.TryParse(line.AsSpan(1), out var number) ? number : 0;
            if (line[0] is '$' or '=' && size >= 0)
                answer.Append(ReadText(size)).Append('|');
            else if (line[0] is '*' or '>' or '~' && size > 0)
                missing += size;
            else if (line[0] == '%')
                missing += 2 * size;
        }

        return answer.ToString(0, answer.Length - 1);
    }

    public void Dispose()
    {
        _input.Dispose();
        _output.Dispose();
    }

    private string ReadText(int size)
    {
        var bytes = new byte[size + 2];
        _input.ReadExactly(bytes);
        return Encoding.Latin1.GetString(bytes, 0, size);
    }

    private string ReadLine()
    {
        var line = new StringBuilder();
        while (_input.ReadByte() is var letter && letter != '\n')
            line.Append(letter >= 0 ? (char)letter : throw new EndOfStreamException("the server has left"));
        return line.ToString().TrimEnd('\r');
    }
}
