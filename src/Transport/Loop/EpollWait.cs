using System.Buffers.Binary;
using System.ComponentModel;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Failover.Transport.Loop;

/// <summary>Linux' own way to wait: it takes as long as there is something to do, however many sockets are silent.</summary>
internal sealed partial class EpollWait : SocketWait
{
    private const int CloseOnExec = 0x80000;
    private const int Add = 1;
    private const int Remove = 2;
    private const int Change = 3;
    private const uint Readable = 0x1;
    private const uint HasRoom = 0x4;
    private const int Interrupted = 4;
    private const int MostAtOnce = 128;

    /// <summary>An event is a number of 32 bits and one of 64, which only x86 does not align.</summary>
    private static readonly bool IsPacked = RuntimeInformation.ProcessArchitecture == Architecture.X64;
    private static readonly int DataAt = IsPacked ? 4 : 8;
    private static readonly int EventBytes = DataAt + 8;

    private readonly SafeFileHandle _epoll = Create(CloseOnExec);
    private readonly Dictionary<int, Watched> _watched = [];
    private readonly byte[] _events = new byte[MostAtOnce * EventBytes];
    private int _due;

    private sealed class Watched
    {
        public Action? OnReadable { get; set; }
        public Action? OnRoom { get; set; }

        public uint Events => (OnReadable is null ? 0 : Readable) | (OnRoom is null ? 0 : HasRoom);
    }

    public override void Watch(Socket socket, Action onReadable) =>
        Set((int)socket.Handle, watched => watched.OnReadable = onReadable);

    public override void WatchRoom(Socket socket, Action onRoom) =>
        Set((int)socket.Handle, watched => watched.OnRoom = onRoom);

    public override void Unwatch(Socket socket)
    {
        // A socket that was disposed has left by itself.
        if (!socket.SafeHandle.IsClosed && _watched.Remove((int)socket.Handle))
            Tell(Remove, (int)socket.Handle, 0);
    }

    public override void Wait(int milliseconds)
    {
        while ((_due = Wait(_epoll, _events, MostAtOnce, milliseconds)) < 0)
        {
            if (Marshal.GetLastPInvokeError() is var error and not Interrupted)
                throw new Win32Exception(error);
        }
    }

    public override void Run()
    {
        for (var i = 0; i < _due; i++)
        {
            var happened = _events.AsSpan(i * EventBytes, EventBytes);
            var events = BinaryPrimitives.ReadUInt32LittleEndian(happened);
            var socket = BinaryPrimitives.ReadInt32LittleEndian(happened[DataAt..]);
            // Reading finds the end of a connection, too.
            if (events != HasRoom && _watched.GetValueOrDefault(socket)?.OnReadable is { } onReadable)
                onReadable();
            if ((events & ~Readable) == 0 || _watched.GetValueOrDefault(socket) is not { OnRoom: { } onRoom } watched)
                continue;
            watched.OnRoom = null;
            Tell(Change, socket, watched.Events);
            onRoom();
        }
    }

    public override void Dispose() => _epoll.Dispose();

    private void Set(int socket, Action<Watched> set)
    {
        var isNew = !_watched.TryGetValue(socket, out var watched);
        if (isNew)
            _watched[socket] = watched = new Watched();
        set(watched!);
        Tell(isNew ? Add : Change, socket, watched!.Events);
    }

    private void Tell(int what, int socket, uint events)
    {
        // Nobody waits any more: what is left of the loop's work runs elsewhere.
        if (_epoll.IsClosed)
            return;
        Span<byte> wanted = stackalloc byte[16];
        BinaryPrimitives.WriteUInt32LittleEndian(wanted, events);
        BinaryPrimitives.WriteInt32LittleEndian(wanted[DataAt..], socket);
        if (Control(_epoll, what, socket, wanted) != 0)
            throw new Win32Exception(Marshal.GetLastPInvokeError());
    }

    [LibraryImport("libc", EntryPoint = "epoll_create1", SetLastError = true)]
    private static partial SafeFileHandle Create(int flags);

    [LibraryImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    private static partial int Control(SafeFileHandle epoll, int what, int socket, Span<byte> wanted);

    [LibraryImport("libc", EntryPoint = "epoll_wait", SetLastError = true)]
    private static partial int Wait(SafeFileHandle epoll, byte[] events, int most, int milliseconds);
}
