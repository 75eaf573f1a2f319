using System.Net;
using System.Net.Sockets;
using Akka.Configuration;

namespace Failover.Node.Configuration;

/// <summary>Derives the settings of a node that was given only <c>failover.join</c>, its name and the secret.</summary>
internal static class JoinSettings
{
    private const string Remoting = "akka.remote.dot-netty.tcp";
    private const int RemotingPort = 4053;
    private const int ProbePort = 4054;

    /// <summary>The member's Akka.NET address; null if <c>failover.join</c> is not set.</summary>
    /// <exception cref="SettingsException">The setting is malformed.</exception>
    public static string? Address(Config config) =>
        Member(config) is var (host, port)
            ? $"{(config.GetBoolean($"{Remoting}.enable-ssl") ? "akka.ssl.tcp" : "akka.tcp")}://{Messages.ActorNames.System}@{host}:{port}"
            : null;

    /// <summary>Defaults that rank between the operator's settings and the reference. Client ports stay closed to the network.</summary>
    /// <param name="given">The operator's settings alone.</param>
    public static Config Defaults(Config given)
    {
        if (Member(given) is not var (host, port))
            return Config.Empty;

        var own = IPAddress.TryParse(given.GetString($"{Remoting}.hostname", ""), out var stated)
            ? stated
            : RouteTo(host, port);
        // Peers remember this node's address, so it must not change with a restart. On one machine, fixed ports would collide.
        var isLocal = IPAddress.IsLoopback(own);
        return ConfigurationFactory.ParseString(
            $"""
            failover.data-dir = "data/{given.GetString("failover.node", "")}"
            failover.probe.host = "{own}"
            failover.probe.port = {(isLocal ? 0 : ProbePort)}
            {Remoting}.hostname = "{own}"
            {Remoting}.port = {(isLocal ? 0 : RemotingPort)}
            akka.cluster.roles = [data, monitor]
            """
        );
    }

    private static (string Host, int Port)? Member(Config config)
    {
        if (new SettingsReader(config, "failover").Text("join") is not { Length: > 0 } text)
            return null;
        var isAkka = text.StartsWith("akka.", StringComparison.Ordinal);
        return
            (isAkka || !text.Contains('/'))
            && Uri.TryCreate(isAkka ? text : $"akka.tcp://{text}", UriKind.Absolute, out var uri)
            && uri is { Host.Length: > 0, Port: not 0 }
            ? (uri.Host, uri.Port < 0 ? RemotingPort : uri.Port)
            : throw new SettingsException(
                $"failover.join is \"{text}\"; it must be a member's remoting address, such as node-0:{RemotingPort}"
            );
    }

    /// <summary>The local address from which the member is reached. Connecting a UDP socket sends nothing.</summary>
    private static IPAddress RouteTo(string host, int port)
    {
        try
        {
            var addresses = System.Net.Dns.GetHostAddresses(host);
            var target = Array.Find(addresses, a => a.AddressFamily == AddressFamily.InterNetwork) ?? addresses[0];
            using var socket = new Socket(target.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            socket.Connect(target, port);
            return ((IPEndPoint)socket.LocalEndPoint!).Address;
        }
        catch (SocketException failed)
        {
            throw new SettingsException(
                $"failover.join: there is no route to {host} ({failed.Message}); if that member is gone, specify another one, or set {Remoting}.hostname to this machine's IP address"
            );
        }
    }
}
