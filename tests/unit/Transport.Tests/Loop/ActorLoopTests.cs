using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Time.Testing;

namespace Failover.Transport.Tests.Loop;

public sealed class ActorLoopTests : IDisposable
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(20);

    private readonly SemaphoreSlim _happened = new(0);
    private readonly List<Exception> _failures = [];
    private readonly FakeTimeProvider _time = new();
    private readonly ActorLoop _loop;

    public ActorLoopTests() => _loop = new ActorLoop("test-lifeline", _failures.Add, _time);

    public void Dispose() => _loop.Dispose();

    [Fact]
    public void Posted_work_runs_on_one_thread_in_its_order()
    {
        var (threads, order) = (new HashSet<Thread>(), new List<int>());
        for (var i = 0; i < 1000; i++)
        {
            var number = i;
            _loop.Post(() =>
            {
                threads.Add(Thread.CurrentThread);
                order.Add(number);
            });
        }

        _loop.Run(() => { });

        Assert.Equal(Enumerable.Range(0, 1000), order);
        Assert.NotEqual(Thread.CurrentThread, Assert.Single(threads));
    }

    [Fact]
    public async Task A_batch_is_followed_by_its_sends_then_its_posted_work_and_then_the_next_batch()
    {
        var order = new List<string>();
        _loop.Post(() =>
            _loop.Batch(() =>
            {
                _loop.Batch(() =>
                {
                    order.Add("next batch");
                    _happened.Release();
                });
                _loop.Post(() => order.Add("replies"));
                _loop.AfterSends(() => order.Add("disk"));
                _loop.AfterBatch(() => order.Add("peers"));
            })
        );

        Assert.True(await _happened.WaitAsync(Soon));
        Assert.Equal(["peers", "disk", "replies", "next batch"], order);
    }

    [Fact]
    public async Task An_idle_action_waits_for_the_work_of_a_ready_socket()
    {
        using var socket = ReadableForever();
        Assert.True(socket.Poll(Soon, SelectMode.SelectRead));
        var order = new List<string>();
        _time.Advance(TimeSpan.FromSeconds(1));
        _loop.Post(() =>
        {
            _loop.WhenIdle(() =>
            {
                order.Add("disk");
                _happened.Release();
            });
            _loop.Watch(socket, Read);
        });

        await Happened(1);
        Assert.Equal(["batch", "disk"], order);

        void Read()
        {
            _loop.Unwatch(socket);
            _loop.Batch(() => order.Add("batch"));
        }
    }

    [Fact]
    public async Task A_busy_loop_defers_an_idle_action_for_200_microseconds()
    {
        var (turns, ranInTurn) = (0, 0);
        _loop.Post(() =>
        {
            _loop.WhenIdle(() =>
            {
                ranInTurn = turns;
                _happened.Release();
            });
            _loop.Batch(Turn);
        });

        await Happened(1);
        Assert.Equal(4, ranInTurn);

        void Turn()
        {
            _time.Advance(TimeSpan.FromMicroseconds(50));
            // Later actions must not postpone the first.
            _loop.WhenIdle(() => { });
            if (++turns < 100)
                _loop.Batch(Turn);
        }
    }

    [Fact]
    public async Task No_posted_work_is_overlooked_however_often_the_loop_falls_asleep()
    {
        // Each waits for its own before it posts again: again and again one posts while the loop is about to sleep.
        // Nothing but a wake-up ends that sleep for a minute.
        var posters = Enumerable.Range(0, 4).Select(_ => Task.Run(() => Post(2000))).ToArray();

        await Task.WhenAll(posters).WaitAsync(Soon);

        async Task Post(int times)
        {
            for (var i = 0; i < times; i++)
            {
                var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                _loop.Post(done.SetResult);
                await done.Task;
            }
        }
    }

    [Fact]
    public void A_failure_is_told_and_the_other_work_runs()
    {
        _loop.Post(() => throw new InvalidOperationException("on purpose"));
        _loop.Run(() => { });

        Assert.Equal("on purpose", Assert.Single(_failures).Message);
    }

    [Fact]
    public async Task The_alarm_and_sockets_have_their_turn_while_work_never_ends()
    {
        using var socket = ReadableForever();
        var (works, rings, reads, isOver) = (0, 0, 0, false);
        _loop.Post(Work);
        _loop.Run(() =>
        {
            _loop.Watch(socket, () => Count(ref reads));
            Ring();
        });

        await Happened(6);

        _loop.Run(() =>
        {
            _loop.Unwatch(socket);
            // A loop stops only once its queue is empty.
            isOver = true;
        });
        Assert.True(works > 0);

        void Ring() => _loop.Alarm(TimeSpan.FromMilliseconds(1), () =>
            {
                Count(ref rings);
                Ring();
            });

        void Count(ref int count)
        {
            if (++count <= 3)
                _happened.Release();
        }

        void Work()
        {
            works++;
            if (!isOver)
                _loop.Post(Work);
        }
    }

    [Fact]
    public async Task A_socket_that_is_always_readable_takes_no_more_than_its_turn()
    {
        using var greedy = ReadableForever();
        using var modest = ReadableForever();
        var order = new List<string>();
        _loop.Run(() =>
        {
            _loop.Watch(greedy, () => Note("greedy"));
            _loop.Watch(modest, () => Note("modest"));
        });

        await Happened(6);

        _loop.Run(() =>
        {
            _loop.Unwatch(greedy);
            _loop.Unwatch(modest);
        });
        Assert.Equal(3, order.Take(6).Count(name => name == "modest"));

        void Note(string name)
        {
            order.Add(name);
            _happened.Release();
        }
    }

    [Fact]
    public void The_alarm_rings_once_and_a_newer_one_replaces_it()
    {
        var rings = new List<string>();
        _loop.Run(() =>
        {
            _loop.Alarm(TimeSpan.Zero, () => rings.Add("replaced"));
            _loop.Alarm(TimeSpan.FromMilliseconds(1), () => Ring("kept"));
        });

        Assert.True(_happened.Wait(Soon));
        _loop.Run(() => _loop.Alarm(TimeSpan.FromMilliseconds(1), () => Ring("next")));
        Assert.True(_happened.Wait(Soon));

        Assert.Equal(["kept", "next"], rings);

        void Ring(string name)
        {
            rings.Add(name);
            _happened.Release();
        }
    }

    [Fact]
    public void A_loop_that_has_ended_leaves_its_work_to_the_thread_pool()
    {
        Thread? ownThread = null;
        _loop.Run(() => ownThread = Thread.CurrentThread);

        _loop.Dispose();
        Assert.True(ownThread!.Join(Soon));

        Thread? other = null;
        _loop.Run(() => other = Thread.CurrentThread);
        Assert.True(other!.IsThreadPoolThread);
    }

    [Fact]
    public void Work_that_waits_when_the_loop_is_ended_is_done_first()
    {
        var done = 0;
        using var begun = new ManualResetEventSlim();
        using var release = new ManualResetEventSlim();
        _loop.Post(() =>
        {
            begun.Set();
            release.Wait();
        });
        begun.Wait();
        for (var i = 0; i < 500; i++)
            _loop.Post(() => Interlocked.Increment(ref done));

        _loop.Dispose();
        release.Set();
        _loop.Run(() => { });

        Assert.True(SpinWait.SpinUntil(() => Volatile.Read(ref done) == 500, Soon));
    }

    private static Socket ReadableForever()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        socket.SendTo([1], socket.LocalEndPoint!);
        return socket;
    }

    private async Task Happened(int times)
    {
        for (var i = 0; i < times; i++)
            Assert.True(await _happened.WaitAsync(Soon));
    }
}
