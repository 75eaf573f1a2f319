using System.Net.Sockets;

namespace Failover.Transport.Loop;

/// <summary>Waits for many sockets with one system call. One thread uses it.</summary>
/// <remarks>Sockets are non-blocking, and are not disposed before <see cref="Unwatch"/>.</remarks>
internal abstract class SocketWait : IDisposable
{
    public static SocketWait Create() => OperatingSystem.IsLinux() ? new EpollWait() : new SelectWait();

    /// <summary>From now on <paramref name="onReadable"/> runs whenever the socket has something to read, or its end.</summary>
    public abstract void Watch(Socket socket, Action onReadable);

    /// <summary>Runs <paramref name="onRoom"/> once, when more can be written to the socket.</summary>
    public abstract void WatchRoom(Socket socket, Action onRoom);

    public abstract void Unwatch(Socket socket);

    /// <summary>Until something is due.</summary>
    public abstract void Wait(int milliseconds);

    /// <summary>Runs what was due then, each once; not what was left alone since, by something that ran before it.</summary>
    public abstract void Run();

    public abstract void Dispose();
}

/// <summary>For developers on other systems than Linux. It looks at each socket every time.</summary>
internal sealed class SelectWait : SocketWait
{
    private readonly Dictionary<Socket, Action> _watched = [];
    private readonly Dictionary<Socket, Action> _full = [];
    private readonly List<Socket> _readable = [];
    private readonly List<Socket> _writable = [];

    public override void Watch(Socket socket, Action onReadable) => _watched[socket] = onReadable;

    public override void WatchRoom(Socket socket, Action onRoom) => _full[socket] = onRoom;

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
            if (_full.Remove(socket, out var onRoom))
                onRoom();
        }

        _readable.Clear();
        _writable.Clear();
    }

    public override void Dispose() { }
}
