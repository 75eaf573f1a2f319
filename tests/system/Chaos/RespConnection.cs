using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;

namespace Failover.Chaos;

/// <summary>A plain Redis connection for ASCII values. A client library would decide what is pipelined, retried and rerouted.</summary>
internal sealed class RespConnection(Stream stream) : IDisposable
{
    private static readonly TimeSpan ReconnectDelay = TimeSpan.FromMilliseconds(20);

    private readonly StreamReader _replies = new(stream);

    public static async Task<RespConnection> Open(string address)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(IPEndPoint.Parse(address));
            var plain = new NetworkStream(socket, ownsSocket: true);
            if (FormationTls.Current is null)
                return new RespConnection(plain);
            var secured = new SslStream(plain);
            await secured.AuthenticateAsClientAsync($"{IPEndPoint.Parse(address).Address}");
            return new RespConnection(secured);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Repeats a step, on a new connection after a broken one or an error reply.</summary>
    public static async Task Repeat(
        string address,
        Func<bool> stops,
        ErrorReplies errors,
        Func<RespConnection, Task> step
    )
    {
        while (!stops())
        {
            try
            {
                using var connection = await Open(address);
                while (!stops())
                    await step(connection);
            }
            catch (Exception failed) when (failed is IOException or SocketException or InvalidDataException)
            {
                if (failed is InvalidDataException)
                    errors.Add(address, failed.Message);
                await Task.Delay(ReconnectDelay);
            }
        }
    }

    public async Task<string?[]> Ask(params string[] command)
    {
        await Send([command]);
        return await Read();
    }

    public async Task Send(IEnumerable<string[]> commands) =>
        await _replies.BaseStream.WriteAsync(Encoding.ASCII.GetBytes(string.Concat(commands.Select(Encode))));

    /// <returns>The next reply, flattened.</returns>
    /// <exception cref="InvalidDataException">It is an error.</exception>
    public async Task<string?[]> Read()
    {
        switch (await _replies.ReadLineAsync() ?? throw new EndOfStreamException())
        {
            case "$-1":
                return [null];
            case ['$', ..]:
                return [await _replies.ReadLineAsync() ?? throw new EndOfStreamException()];
            case ['+' or ':', .. var text]:
                return [text];
            case ['*', .. var count]:
                List<string?> items = [];
                for (var i = int.Parse(count, CultureInfo.InvariantCulture); i > 0; i--)
                    items.AddRange(await Read());
                return [.. items];
            case var error:
                throw new InvalidDataException(error);
        }
    }

    public void Dispose() => _replies.Dispose();

    private static string Encode(string[] command) =>
        $"*{command.Length}\r\n{string.Concat(command.Select(word => $"${word.Length}\r\n{word}\r\n"))}";
}
