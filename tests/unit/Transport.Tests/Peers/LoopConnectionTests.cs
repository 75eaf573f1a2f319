using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Remote.Transport;
using Akka.TestKit;
using Failover.Transport.Sockets;
using Google.Protobuf;

namespace Failover.Transport.Tests.Peers;

public sealed class LoopConnectionTests : Akka.TestKit.Xunit.TestKit
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Socket _peer = new(SocketType.Stream, ProtocolType.Tcp);
    private readonly Listener _remoting = new();
    private readonly ActorLoop _loop;
    private readonly LoopConnection _connection;

    public LoopConnectionTests()
        : base("akka.scheduler.implementation = \"Akka.TestKit.TestScheduler, Akka.TestKit\"")
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        _peer.Connect(listener.LocalEndpoint);
        _loop = new ActorLoop("test", failure => _closed.TrySetException(failure));
        _connection = new LoopConnection(
            Address.AllSystems,
            Address.AllSystems,
            new LoopSocket(listener.AcceptSocket(), _loop),
            _loop,
            maxMessageBytes: 1024,
            ReplicaChannel.Of(Sys),
            (_, _) => _closed.SetResult()
        );
        _connection.ReadHandlerSource.SetResult(_remoting);
    }

    [Fact]
    public async Task A_lost_connection_closes_at_once_and_is_reported_to_remoting_after_the_failover()
    {
        _peer.Close();
        await _closed.Task.WaitAsync(Timeout);

        Assert.Equal(0, ReportsAfter(milliseconds: 99));
        Assert.Equal(1, ReportsAfter(milliseconds: 1));
    }

    [Fact]
    public async Task A_lost_connection_refuses_replication_messages_and_drops_those_of_remoting()
    {
        _peer.Close();
        await _closed.Task.WaitAsync(Timeout);

        Assert.False(_connection.Write(FrameKind.Replica, [1]));
        Assert.True(_connection.Write(ByteString.CopyFrom(1)));
    }

    [Fact]
    public async Task A_local_close_is_reported_once_and_without_delay()
    {
        _loop.Run(_connection.Close);
        await _remoting.Disassociation.Task.WaitAsync(Timeout);

        Assert.Equal(1, ReportsAfter(milliseconds: 1000));
    }

    protected override void AfterAll()
    {
        _loop.Run(_connection.Close);
        _loop.Dispose();
        _peer.Dispose();
        base.AfterAll();
    }

    private int ReportsAfter(int milliseconds)
    {
        _loop.Run(() => ((TestScheduler)Sys.Scheduler).Advance(TimeSpan.FromMilliseconds(milliseconds)));
        return _remoting.Reports;
    }

    private sealed class Listener : IHandleEventListener
    {
        public TaskCompletionSource Disassociation { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public int Reports { get; private set; }

        public void Notify(IHandleEvent ev)
        {
            if (ev is not Disassociated)
                return;
            Reports++;
            Disassociation.TrySetResult();
        }
    }
}
