using System.Buffers.Binary;
using System.ComponentModel;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Failover.Transport.Loop;

/// <summary>Polls with epoll, whose cost does not depend on the number of idle sockets.</summary>
internal sealed partial class EpollPoller : SocketPoller
{
    private const int CloseOnExec = 0x80000;
    private const int Add = 1;
    private const int Remove = 2;
    private const int Change = 3;
    private const uint Readable = 0x1;
    private const uint Writable = 0x4;
    private const uint EdgeTriggered = 0x80000000;
    private const int Interrupted = 4;
    private const int MaxEvents = 128;

    /// <summary><c>epoll_event</c> is a 32-bit mask and 64 bits of data, packed only on x86.</summary>
    private static readonly bool IsPacked = RuntimeInformation.ProcessArchitecture == Architecture.X64;
    private static readonly int DataAt = IsPacked ? 4 : 8;
    private static readonly int EventBytes = DataAt + 8;

    private readonly SafeFileHandle _epoll = Create(CloseOnExec);

    /// <summary>An eventfd. Each write is a new edge, so its 64-bit counter need not be read.</summary>
    private readonly SafeFileHandle _waker = CreateEvent(0, CloseOnExec);
    private readonly Dictionary<int, Watched> _watched = [];
    private readonly byte[] _events = new byte[MaxEvents * EventBytes];
    private int _due;

    public EpollPoller() => Control(Add, (int)_waker.DangerousGetHandle(), Readable | EdgeTriggered);

    private sealed class Watched
    {
        public Action? OnReadable { get; set; }
        public Action? OnWritable { get; set; }

        public uint Events => (OnReadable is null ? 0 : Readable) | (OnWritable is null ? 0 : Writable);
    }

    public override void Watch(Socket socket, Action onReadable) =>
        Set((int)socket.Handle, watched => watched.OnReadable = onReadable);

    public override void WatchCapacity(Socket socket, Action onWritable) =>
        Set((int)socket.Handle, watched => watched.OnWritable = onWritable);

    public override void Unwatch(Socket socket)
    {
        // The kernel has already removed a closed socket.
        if (!socket.SafeHandle.IsClosed && _watched.Remove((int)socket.Handle))
            Control(Remove, (int)socket.Handle, 0);
    }

    public override void Wait(int milliseconds)
    {
        while ((_due = Wait(_epoll, _events, MaxEvents, milliseconds)) < 0)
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
            // Errors and hang-ups surface in the read callback.
            if (events != Writable && _watched.GetValueOrDefault(socket)?.OnReadable is { } onReadable)
                onReadable();
            if (
                (events & ~Readable) == 0
                || _watched.GetValueOrDefault(socket) is not { OnWritable: { } onWritable } watched
            )
                continue;
            watched.OnWritable = null;
            Control(Change, socket, watched.Events);
            onWritable();
        }
    }

    public override void Dispose()
    {
        _epoll.Dispose();
        _waker.Dispose();
    }

    protected override void Signal()
    {
        if (AddToEvent(_waker, 1) != 0)
            throw new Win32Exception(Marshal.GetLastPInvokeError());
    }

    private void Set(int socket, Action<Watched> set)
    {
        var isNew = !_watched.TryGetValue(socket, out var watched);
        if (isNew)
            _watched[socket] = watched = new Watched();
        set(watched!);
        Control(isNew ? Add : Change, socket, watched!.Events);
    }

    private void Control(int operation, int socket, uint events)
    {
        // The loop has stopped, and its remaining work runs on the thread pool.
        if (_epoll.IsClosed)
            return;
        Span<byte> wanted = stackalloc byte[16];
        BinaryPrimitives.WriteUInt32LittleEndian(wanted, events);
        BinaryPrimitives.WriteInt32LittleEndian(wanted[DataAt..], socket);
        if (Control(_epoll, operation, socket, wanted) != 0)
            throw new Win32Exception(Marshal.GetLastPInvokeError());
    }

    [LibraryImport("libc", EntryPoint = "eventfd", SetLastError = true)]
    private static partial SafeFileHandle CreateEvent(uint count, int flags);

    [LibraryImport("libc", EntryPoint = "eventfd_write", SetLastError = true)]
    private static partial int AddToEvent(SafeFileHandle counter, ulong count);

    [LibraryImport("libc", EntryPoint = "epoll_create1", SetLastError = true)]
    private static partial SafeFileHandle Create(int flags);

    [LibraryImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    private static partial int Control(SafeFileHandle epoll, int operation, int socket, Span<byte> wanted);

    [LibraryImport("libc", EntryPoint = "epoll_wait", SetLastError = true)]
    private static partial int Wait(SafeFileHandle epoll, byte[] events, int max, int milliseconds);
}
