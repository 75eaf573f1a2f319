using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;

namespace Failover.Fixtures;

/// <summary>One connection to a server that speaks Redis' protocol. Each byte is a character. One caller at a time.</summary>
/// <remarks>
/// A client library would decide what is pipelined, retried and rerouted. The blocking calls time out; the caller bounds the others.
/// </remarks>
internal sealed class RedisConversation(Stream stream) : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private byte[] _buffer = new byte[4096];
    private int _start;
    private int _end;

    // The reply that is being read.
    private List<RedisReply.Part> _parts = [];
    private int _missing = 1;

    /// <summary>Text that a person can read, for any bytes.</summary>
    public static string Show(string bytes) =>
        string.Concat(bytes.Select(letter => letter is >= ' ' and <= '~' ? $"{letter}" : $"\\x{(int)letter:x2}"));

    public static string Tell(string what, string expected, string actual) =>
        $"{Show(what)}\n  Redis: {Show(expected)}\n  here:  {Show(actual)}";

    public static byte[] Encode(params IEnumerable<IReadOnlyCollection<string>> commands)
    {
        var text = new StringBuilder();
        foreach (var words in commands)
        {
            text.Append(CultureInfo.InvariantCulture, $"*{words.Count}\r\n");
            foreach (var word in words)
                text.Append(CultureInfo.InvariantCulture, $"${word.Length}\r\n{word}\r\n");
        }

        return Encoding.Latin1.GetBytes(text.ToString());
    }

    public static Task<RedisConversation> With(EndPoint server) => Task.Run(() => Open(server));

    public static RedisConversation Open(EndPoint server)
    {
        var socket = new Socket(
            server.AddressFamily,
            SocketType.Stream,
            server is UnixDomainSocketEndPoint ? ProtocolType.Unspecified : ProtocolType.Tcp
        );
        socket.Connect(server);
        socket.ReceiveTimeout = socket.SendTimeout = (int)Timeout.TotalMilliseconds;
        return new RedisConversation(new NetworkStream(socket, ownsSocket: true));
    }

    /// <summary>For the asynchronous calls.</summary>
    public static async Task<RedisConversation> OpenAsync(
        IPEndPoint server,
        bool hasTls = false,
        CancellationToken cancellation = default
    )
    {
        var socket = new Socket(server.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(server, cancellation);
            var plain = new NetworkStream(socket, ownsSocket: true);
            if (!hasTls)
                return new RedisConversation(plain);
            var secured = new SslStream(plain);
            await secured.AuthenticateAsClientAsync(new() { TargetHost = $"{server.Address}" }, cancellation);
            return new RedisConversation(secured);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    public string Ask(params IReadOnlyCollection<string> words)
    {
        Send(words);
        return Read();
    }

    /// <summary>The server cannot tell this from a close, but replies can still be read. Not with TLS.</summary>
    public void HalfClose() => ((NetworkStream)stream).Socket.Shutdown(SocketShutdown.Send);

    /// <summary>Does not wait for the reply.</summary>
    public void Send(params IReadOnlyCollection<string> words) => stream.Write(Encode(words));

    /// <summary>Sends what may be no request at all.</summary>
    public string Say(string bytes)
    {
        stream.Write(Encoding.Latin1.GetBytes(bytes));
        return Read();
    }

    /// <returns>The next reply as it came, with <c>|</c> between its lines.</returns>
    public string Read()
    {
        RedisReply? reply;
        while ((reply = Parse()) is null)
            Received(stream.Read(FreeSpace().Span));
        return reply.ToString();
    }

    /// <inheritdoc cref="ReadValues"/>
    public async Task<string?[]> AskValues(params string[] words)
    {
        await SendAsync([words]);
        return await ReadValues();
    }

    /// <summary>Sends a pipeline in one write.</summary>
    public ValueTask SendAsync(IEnumerable<string[]> commands, CancellationToken cancellation = default) =>
        stream.WriteAsync(Encode(commands), cancellation);

    /// <returns>The next reply, flattened.</returns>
    /// <exception cref="InvalidDataException">It is an error, or contains one.</exception>
    public async Task<string?[]> ReadValues() => (await ReadAsync()).Values();

    public async Task<RedisReply> ReadAsync(CancellationToken cancellation = default)
    {
        RedisReply? reply;
        while ((reply = Parse()) is null)
            Received(await stream.ReadAsync(FreeSpace(), cancellation));
        return reply;
    }

    public void Dispose() => stream.Dispose();

    /// <returns>Null until the whole reply has been received.</returns>
    private RedisReply? Parse()
    {
        for (; _missing > 0; _missing--)
        {
            var unread = _buffer.AsSpan(_start.._end);
            var length = unread.IndexOf((byte)'\n') + 1;
            if (length == 0)
                return null;
            var line = Encoding.Latin1.GetString(unread[..length].TrimEnd("\r\n"u8));
            var size = int.TryParse(line.AsSpan(1), CultureInfo.InvariantCulture, out var number) ? number : 0;
            string? bulk = null;
            if (line[0] is '$' or '=' && size >= 0)
            {
                if (unread.Length < length + size + 2)
                    return null;
                bulk = Encoding.Latin1.GetString(unread.Slice(length, size));
                length += size + 2;
            }
            else if (line[0] is '*' or '>' or '~' && size > 0)
                _missing += size;
            else if (line[0] == '%')
                _missing += 2 * size;
            _parts.Add(new(line, bulk));
            _start += length;
        }

        var reply = new RedisReply(_parts);
        (_parts, _missing) = ([], 1);
        return reply;
    }

    private Memory<byte> FreeSpace()
    {
        if (_start > 0)
        {
            _buffer.AsSpan(_start.._end).CopyTo(_buffer);
            (_start, _end) = (0, _end - _start);
        }

        if (_end == _buffer.Length)
            Array.Resize(ref _buffer, 2 * _buffer.Length);
        return _buffer.AsMemory(_end);
    }

    private void Received(int count) =>
        _end += count > 0 ? count : throw new EndOfStreamException("the server has left");
}

/// <param name="parts">In the order of the wire: each aggregate's header comes before its elements.</param>
internal sealed class RedisReply(List<RedisReply.Part> parts)
{
    /// <param name="Line">Begins with the type.</param>
    /// <param name="Bulk">The content of a bulk string.</param>
    public readonly record struct Part(string Line, string? Bulk);

    /// <summary>The elements with spaces between them. An error and a null keep their type prefix.</summary>
    public string Text => string.Join(' ', Scalars.Select(part => ValueOf(part) ?? part.Line));

    private IEnumerable<Part> Scalars => parts.Where(part => part.Line[0] != '*');

    /// <summary>The strings, numbers and nulls of a RESP2 reply, flattened.</summary>
    /// <exception cref="InvalidDataException">It is an error, or contains one.</exception>
    public string?[] Values() =>
        [
            .. Scalars.Select(part =>
                part.Line == "$-1" ? null : ValueOf(part) ?? throw new InvalidDataException(part.Line)
            ),
        ];

    public override string ToString() =>
        string.Join('|', parts.Select(part => part.Bulk is null ? part.Line : $"{part.Line}|{part.Bulk}"));

    private static string? ValueOf(Part part) => part.Line is ['+' or ':', .. var text] ? text : part.Bulk;
}
