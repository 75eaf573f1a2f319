using System.Diagnostics;

namespace Failover.Formation;

/// <summary>Gives each of several hosts a network of its own, with one address, and joins them by a bridge. Only for root.</summary>
/// <param name="name">The hosts are this and a number. At most 12 characters: they are names of links, too.</param>
/// <param name="subnet">The first three numbers of the addresses.</param>
public sealed class HostNetwork(string name, string subnet, int hosts)
{
    private DelayedLinks? _links;

    /// <summary>Root may not make networks everywhere, such as in a container.</summary>
    public static bool CanMake { get; } =
        Environment.IsPrivilegedProcess
        && File.Exists("/usr/sbin/ip")
        && TryIp("netns add failover-try")
        && TryIp("netns del failover-try");

    public static bool CanDelay => CanMake && File.Exists(DelayedLinks.Driver);

    private string Bridge => $"{name}-br";

    public string Host(int host) => $"{name}{host}";

    public string Address(int host) => $"{subnet}.{host + 1}";

    /// <summary>The beginning of a command that runs on that host.</summary>
    public string[] On(int host) => ["ip", "netns", "exec", Host(host)];

    /// <param name="roundTrip">Between any two hosts. This process reaches them over the bridge, without delay.</param>
    public void Make(TimeSpan? roundTrip = null)
    {
        Ip($"link add {Bridge} type bridge");
        Ip($"addr add {Address(hosts)}/24 dev {Bridge}");
        Ip($"link set {Bridge} up");
        for (var host = 0; host < hosts; host++)
        {
            Ip($"netns add {Host(host)}");
            Ip($"link add {Host(host)} type veth peer name eth0 netns {Host(host)}");
            Ip($"link set {Host(host)} master {Bridge} up");
            Ip($"-n {Host(host)} addr add {Address(host)}/24 dev eth0");
            Ip($"-n {Host(host)} link set eth0 up");
            Ip($"-n {Host(host)} link set lo up");
        }

        _links = roundTrip is { } time ? new DelayedLinks(this, hosts, time / 2) : null;
    }

    /// <summary>Silently drops all packets between a host and the others. This process still reaches it.</summary>
    public void CutFromPeers(int host) =>
        (_links ?? throw new InvalidOperationException("the network was made without a round trip")).Cut(host);

    public void Remove()
    {
        _links?.Remove();
        for (var host = 0; host < hosts; host++)
        {
            // The network lives on for minutes while a connection in it waits for an answer, and would keep the link.
            Ip($"link del {Host(host)}");
            Ip($"netns del {Host(host)}");
        }

        Ip($"link del {Bridge}");
    }

    public static void Ip(string arguments)
    {
        if (!TryIp(arguments))
            throw new InvalidOperationException($"ip {arguments} failed");
    }

    private static bool TryIp(string arguments)
    {
        using var ip = Process.Start("ip", arguments);
        ip.WaitForExit();
        return ip.ExitCode == 0;
    }
}
