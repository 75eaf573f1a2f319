using System.Collections.Concurrent;
using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Failover.Formation;

/// <summary>Routes the packets between the hosts of a <see cref="HostNetwork"/> through this process, which delays them.</summary>
/// <remarks>Each direction of a link has its own TUN device, so no packet is parsed. This also works on kernels without netem.</remarks>
internal sealed partial class DelayedLinks
{
    public const string Driver = "/dev/net/tun";

    private readonly HostNetwork _network;
    private readonly TimeSpan _delay;
    private readonly Dictionary<(int From, int To), FileStream> _devices = [];
    private readonly Task[] _forwarders;
    private readonly bool[] _isCut;
    private volatile bool _isRemoved;

    /// <param name="delay">One way.</param>
    public DelayedLinks(HostNetwork network, int hosts, TimeSpan delay)
    {
        (_network, _delay, _isCut) = (network, delay, new bool[hosts]);
        for (var from = 0; from < hosts; from++)
        {
            foreach (var to in Enumerable.Range(0, hosts).Except([from]))
            {
                var (host, device) = (network.Host(from), Device(from, to));
                _devices[(from, to)] = Create(device);
                HostNetwork.Ip($"link set {device} netns {host}");
                HostNetwork.Ip($"-n {host} link set {device} up");
                HostNetwork.Ip($"-n {host} route add {network.Address(to)} dev {device} src {network.Address(from)}");
            }
        }

        _forwarders = [.. _devices.Keys.Select(link => Forward(link.From, link.To))];
    }

    public void Cut(int host) => Volatile.Write(ref _isCut[host], true);

    public void Remove()
    {
        _isRemoved = true;
        foreach (var (from, to) in _devices.Keys)
            HostNetwork.Ip($"-n {_network.Host(from)} link del {Device(from, to)}");
        Task.WaitAll(_forwarders);
        foreach (var device in _devices.Values)
            device.Dispose();
    }

    private string Device(int from, int to) => $"{_network.Host(from)}-{to}";

    private async Task Forward(int from, int to)
    {
        using var inFlight = new BlockingCollection<(long SentAt, byte[] Packet)>();
        var delivering = OnThread(() =>
        {
            foreach (var (sentAt, packet) in inFlight.GetConsumingEnumerable())
            {
                // Thread.Sleep takes whole milliseconds, which is the entire delay of a short link.
                while ((_delay - Stopwatch.GetElapsedTime(sentAt)).TotalMicroseconds is > 0 and var left)
                    _ = Sleep((uint)left);
                if (!Volatile.Read(ref _isCut[from]) && !Volatile.Read(ref _isCut[to]))
                    _devices[(to, from)].Write(packet);
            }
        });
        await OnThread(() =>
            {
                var buffer = new byte[ushort.MaxValue];
                while (_devices[(from, to)].Read(buffer) is > 0 and var length)
                    inFlight.Add((Stopwatch.GetTimestamp(), buffer[..length]));
            })
            .ConfigureAwait(false);
        inFlight.CompleteAdding();
        await delivering.ConfigureAwait(false);
    }

    private Task OnThread(Action work) =>
        Task.Factory.StartNew(
            () =>
            {
                try
                {
                    work();
                }
                catch (IOException) when (_isRemoved)
                {
                    // Deleting the device is what interrupts a blocked read.
                }
            },
            TaskCreationOptions.LongRunning
        );

    private static FileStream Create(string name)
    {
        // From linux/if_tun.h: TUNSETIFF takes a struct ifreq, with IFF_TUN | IFF_NO_PI after the name.
        const uint setInterface = 0x400454CA;
        const short plainIpPackets = 0x1001;
        var request = new byte[40];
        Encoding.ASCII.GetBytes(name, request.AsSpan(0, 15));
        BitConverter.TryWriteBytes(request.AsSpan(16), plainIpPackets);
        var device = new FileStream(Driver, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite, bufferSize: 0);
        return Control(device.SafeFileHandle, setInterface, request) == 0 ? device : throw new Win32Exception();
    }

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static partial int Control(SafeFileHandle file, nuint request, Span<byte> argument);

    [LibraryImport("libc", EntryPoint = "usleep")]
    private static partial int Sleep(uint microseconds);
}
