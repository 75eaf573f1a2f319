using System.Net;
using System.Net.Sockets;

namespace Failover.Transport.Loop;

/// <summary>Waits for many sockets with one system call. One thread uses it, and any may wake it.</summary>
/// <remarks>Sockets are non-blocking, and are not disposed before <see cref="Unwatch"/>.</remarks>
internal abstract class SocketPoller : IDisposable
{
    public static SocketPoller Create() => OperatingSystem.IsLinux() ? new EpollPoller() : new SelectPoller();

    /// <summary>Calls <paramref name="onReadable"/> whenever the socket has data or is closed by the peer.</summary>
    public abstract void Watch(Socket socket, Action onReadable);

    /// <summary>Runs <paramref name="onWritable"/> once, when more can be written to the socket.</summary>
    public abstract void WatchCapacity(Socket socket, Action onWritable);

    public abstract void Unwatch(Socket socket);

    /// <summary>Blocks until a socket is ready or the timeout expires.</summary>
    public abstract void Wait(int milliseconds);

    /// <summary>Runs the callbacks of the ready sockets, skipping those that an earlier callback unregistered.</summary>
    public abstract void Run();

    /// <summary>Ends the current <see cref="Wait"/>, or else the next one. Does nothing once the poller is disposed.</summary>
    public void Wake()
    {
        try
        {
            Signal();
        }
        catch (ObjectDisposedException)
        {
            // Nothing waits any more.
        }
    }

    public abstract void Dispose();

    protected abstract void Signal();
}

/// <summary>The portable fallback for development. Its cost grows with the number of sockets.</summary>
internal sealed class SelectPoller : SocketPoller
{
    private readonly Dictionary<Socket, Action> _watched = [];
    private readonly Dictionary<Socket, Action> _full = [];
    private readonly List<Socket> _readable = [];
    private readonly List<Socket> _writable = [];

    /// <summary>Connected to itself, so that it accepts no other packets.</summary>
    private readonly Socket _waker = new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);

    public SelectPoller()
    {
        _waker.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _waker.Connect(_waker.LocalEndPoint!);
        _waker.Blocking = false;
        Watch(_waker, () => _waker.Receive(stackalloc byte[1], SocketFlags.None, out _));
    }

    public override void Watch(Socket socket, Action onReadable) => _watched[socket] = onReadable;

    public override void WatchCapacity(Socket socket, Action onWritable) => _full[socket] = onWritable;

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

    public override void Dispose() => _waker.Dispose();

    protected override void Signal() => _waker.Send([1], SocketFlags.None, out _);
}
