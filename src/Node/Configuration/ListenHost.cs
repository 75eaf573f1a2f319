using System.Net;
using System.Net.Sockets;

namespace Failover.Node.Configuration;

internal static class ListenHost
{
    /// <exception cref="SettingsException">The host is not known.</exception>
    public static IPAddress Resolve(string section, string host)
    {
        if (host == "*")
            return Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any;
        if (IPAddress.TryParse(host, out var address))
            return address;
        try
        {
            return System.Net.Dns.GetHostAddresses(host, AddressFamily.InterNetwork)[0];
        }
        catch (SocketException unknown)
        {
            throw new SettingsException($"failover.{section}.host, {host}, cannot be resolved: {unknown.Message}");
        }
    }
}
