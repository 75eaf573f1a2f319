using System.Net.Sockets;

namespace Failover.Transport.Loop;

/// <summary>Waits for many sockets with one system call. One thread uses it.</summary>
/// <remarks>Sockets are non-blocking, and are not disposed before <see cref="Unwatch"/>.</remarks>
internal abstract class SocketPoller : IDisposable
{
    public static SocketPoller Create() => OperatingSystem.IsLinux() ? new EpollPoller() : new SelectPoller();

    /// <summary>Calls <paramref name="onReadable"/> whenever the socket has data or is closed by the peer.</summary>
    public abstract void Watch(Socket socket, Action onReadable);

    /// <summary>Runs <paramref name="onWritable"/> once, when more can be written to the socket.</summary>
    public abstract void WatchRoom(Socket socket, Action onWritable);

    public abstract void Unwatch(Socket socket);

    /// <summary>Blocks until a socket is ready or the timeout expires.</summary>
    public abstract void Wait(int milliseconds);

    /// <summary>Runs the callbacks of the ready sockets, skipping those that an earlier callback unregistered.</summary>
    public abstract void Run();

    public abstract void Dispose();
}

/// <summary>The portable fallback for development. Its cost grows with the number of sockets.</summary>
internal sealed class SelectPoller : SocketPoller
{
    private readonly Dictionary<Socket, Action> _watched = [];
    private readonly Dictionary<Socket, Action> _full = [];
    private readonly List<Socket> _readable = [];
    private readonly List<Socket> _writable = [];

    public override void Watch(Socket socket, Action onReadable) => _watched[socket] = onReadable;

    public override void WatchRoom(Socket socket, Action onWritable) => _full[socket] = onWritable;

    public override void Unwatch(Socket socket)
    {
        _watched.Remove(socket);
        _full.Remove(socket);
    }

    public override void Wait(int milliseconds)
    {
        _readable.AddRange(_watched.Keys);
        _writable.AddRange(_full.Keys);
        Socket.Select(_readable, _writable, null, milliseconds * 1000);
    }

    public override void Run()
    {
        foreach (var socket in _readable)
        {
            if (_watched.TryGetValue(socket, out var onReadable))
                onReadable();
        }

        foreach (var socket in _writable)
        {
            if (_full.Remove(socket, out var onWritable))
                onWritable();
        }

        _readable.Clear();
        _writable.Clear();
    }

    public override void Dispose() { }
}
