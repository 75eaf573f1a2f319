using System.Net;
using System.Net.Sockets;

namespace Failover.Node.Configuration;

/// <summary>Keeps a node from listening beyond loopback without credentials.</summary>
internal static class NetworkExposure
{
    private const string Remoting = "akka.remote.dot-netty.tcp";

    /// <exception cref="SettingsException">A listener would be open to other machines.</exception>
    public static void Check(NodeSettings settings)
    {
        if (settings.IsInsecure)
            return;
        var (http, failover) = (settings.Http, new SettingsReader(settings.Config, "failover"));
        List<string> problems = [];
        if (!http.RequiresToken)
            Add(
                "a token (failover.http.token-file)",
                ("failover.http.host", http.Host),
                ("failover.pbm.host", settings.PbmPort > 0 ? settings.PbmHost : null),
                ("failover.redis.host", settings.Redis.Port > 0 ? settings.Redis.Host : null)
            );
        if (!http.RequiresToken && http.OpensApplicationPorts)
            problems.Add("failover.http.open-application-ports = on needs a token (failover.http.token-file)");
        if (
            string.IsNullOrWhiteSpace(failover.Text("secret") + failover.Text("secret-file")) && !HasMutualTls(settings)
        )
            Add(
                "the cluster secret (failover.secret-file) or mutual TLS",
                ($"{Remoting}.hostname", new SettingsReader(settings.Config, Remoting).Text("hostname")),
                ("failover.probe.host", settings.ProbeHost)
            );
        if (problems is not [])
            throw new SettingsException(
                $"the node would be open to the network: {string.Join("; ", problems)}. "
                    + "Run `failover init` to generate the credentials, or set failover.insecure = on to run without them"
            );

        void Add(string credential, params (string Key, string? Host)[] listeners)
        {
            string[] exposed =
            [
                .. listeners
                    .Where(l => l.Host is not null && IsExposed(l.Key, l.Host))
                    .Select(l => $"{l.Key} = {l.Host}"),
            ];
            if (exposed is not [])
                problems.Add($"{string.Join(" and ", exposed)} {(exposed is [_] ? "needs" : "need")} {credential}");
        }
    }

    /// <summary>Whether the remoting port admits only peers with a trusted certificate.</summary>
    public static bool HasMutualTls(NodeSettings settings) =>
        new SettingsReader(settings.Config, Remoting) is var remoting
        && remoting.Bool("enable-ssl")
        && remoting.Bool("ssl.require-mutual-authentication")
        && !remoting.Bool("ssl.suppress-validation");

    private static bool IsExposed(string key, string host)
    {
        if (host is "" or "*")
            return true;
        try
        {
            var addresses = IPAddress.TryParse(host, out var address)
                ? [address]
                : System.Net.Dns.GetHostAddresses(host);
            return !Array.TrueForAll(addresses, IPAddress.IsLoopback);
        }
        catch (Exception unknown) when (unknown is SocketException or ArgumentException)
        {
            throw new SettingsException($"{key}, {host}, cannot be resolved: {unknown.Message}");
        }
    }
}
