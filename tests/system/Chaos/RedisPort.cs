using System.Net;
using System.Net.Sockets;

namespace Failover.Chaos;

/// <summary>Connects to a node's Redis port, with TLS if the formation has it.</summary>
internal static class RedisPort
{
    private static readonly TimeSpan ReconnectDelay = TimeSpan.FromMilliseconds(20);

    public static Task<RedisConversation> Open(string address) =>
        RedisConversation.OpenAsync(IPEndPoint.Parse(address), hasTls: FormationTls.Current is not null);

    /// <summary>Repeats a step, on a new connection after a broken one or an error reply.</summary>
    public static async Task Repeat(
        string address,
        Func<bool> stops,
        ErrorReplies errors,
        Func<RedisConversation, Task> step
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
}
