using System.Buffers.Binary;
using System.ComponentModel;
using System.Globalization;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Failover.Formation;

/// <summary>Stalls the data connections of one node until it is disposed, while its heartbeats and its clients pass.</summary>
/// <remarks>
/// It attaches a filter that drops every packet to the sockets at both ends, so it needs no firewall and leaves nothing behind. That
/// takes permission to trace the processes. Nodes replace a silent connection after about 5 s, which ends the fault.
/// </remarks>
public sealed partial class DataLinks : IDisposable
{
    private const int SocketLevel = 1;
    private const int AttachFilter = 26;
    private const int DetachFilter = 27;

    private readonly Connection[] _stalled;

    private DataLinks(Connection[] stalled) => _stalled = stalled;

    private sealed record Connection(int Pid, int Descriptor, int LocalPort, int RemotePort);

    public static DataLinks Cut(LocalFormation formation, string node)
    {
        var dataPorts = formation.Nodes.Select(each => each.RemotePort).ToHashSet();
        var victim = formation.ProcessOf(node).Id;
        var all = formation
            .Nodes.SelectMany(each => ConnectionsOf(formation.ProcessOf(each.Name).Id))
            .Where(each => dataPorts.Contains(each.LocalPort) || dataPorts.Contains(each.RemotePort))
            .ToArray();
        var ends = all.Where(each => each.Pid == victim).Select(each => (each.LocalPort, each.RemotePort)).ToHashSet();
        if (ends.Count == 0)
            throw new InvalidOperationException($"found no data connection of {node}");
        Connection[] stalled =
        [
            .. all.Where(each => each.Pid == victim || ends.Contains((each.RemotePort, each.LocalPort))),
        ];
        Array.ForEach(stalled, each => SetFilter(each, AttachFilter));
        return new DataLinks(stalled);
    }

    public void Dispose() => Array.ForEach(_stalled, each => SetFilter(each, DetachFilter));

    private static IEnumerable<Connection> ConnectionsOf(int pid)
    {
        foreach (var path in Directory.GetFileSystemEntries($"/proc/{pid}/fd"))
        {
            var descriptor = int.Parse(Path.GetFileName(path), CultureInfo.InvariantCulture);
            using var socket = Duplicate(pid, descriptor);
            if (Describe(pid, descriptor, socket) is { } connection)
                yield return connection;
        }
    }

    /// <returns>Null unless it is a connected socket.</returns>
    private static Connection? Describe(int pid, int descriptor, SafeFileHandle socket)
    {
        Span<byte> local = stackalloc byte[128];
        Span<byte> remote = stackalloc byte[128];
        var (localLength, remoteLength) = (local.Length, remote.Length);
        return
            !socket.IsInvalid
            && LocalAddress(socket, local, ref localLength) == 0
            && RemoteAddress(socket, remote, ref remoteLength) == 0
            ? new(
                pid,
                descriptor,
                BinaryPrimitives.ReadUInt16BigEndian(local[2..]),
                BinaryPrimitives.ReadUInt16BigEndian(remote[2..])
            )
            : null;
    }

    /// <summary>Does nothing if the connection has been closed.</summary>
    private static unsafe void SetFilter(Connection connection, int option)
    {
        using var socket = Duplicate(connection.Pid, connection.Descriptor);
        if (Describe(connection.Pid, connection.Descriptor, socket) != connection)
            return;

        // A struct sock_fprog with one instruction, BPF_RET | BPF_K, which accepts 0 bytes of each packet.
        var dropAll = 0x06UL;
        ReadOnlySpan<nint> program = [1, (nint)(&dropAll)];
        if (SetOption(socket, SocketLevel, option, program, program.Length * sizeof(nint)) != 0)
            throw new Win32Exception();
    }

    private static SafeFileHandle Duplicate(int pid, int descriptor)
    {
        const int pidfdOpen = 434;
        const int pidfdGetFd = 438;
        using var process = new SafeFileHandle(SystemCall(pidfdOpen, pid, 0, 0), ownsHandle: true);
        return new SafeFileHandle(
            SystemCall(pidfdGetFd, process.DangerousGetHandle(), descriptor, 0),
            ownsHandle: true
        );
    }

    [LibraryImport("libc", EntryPoint = "syscall")]
    private static partial nint SystemCall(nint number, nint first, nint second, nint third);

    [LibraryImport("libc", EntryPoint = "getsockname")]
    private static partial int LocalAddress(SafeFileHandle socket, Span<byte> address, ref int length);

    [LibraryImport("libc", EntryPoint = "getpeername")]
    private static partial int RemoteAddress(SafeFileHandle socket, Span<byte> address, ref int length);

    [LibraryImport("libc", EntryPoint = "setsockopt", SetLastError = true)]
    private static partial int SetOption(
        SafeFileHandle socket,
        int level,
        int option,
        ReadOnlySpan<nint> value,
        int length
    );
}
