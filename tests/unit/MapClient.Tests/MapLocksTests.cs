using System.Threading.Channels;
using Microsoft.Extensions.Time.Testing;

namespace Failover.MapClient.Tests;

public sealed class MapLocksTests
{
    private static readonly TimeSpan RenewEvery = TimeSpan.FromMilliseconds(3333);

    private readonly TimeWithTimers _time = new();
    private readonly MemoryMap _map;
    private readonly MapLocks _locks;

    public MapLocksTests()
    {
        _map = new MemoryMap(_time);
        _locks = new MapLocks(_map, _time);
    }

    [Fact]
    public async Task One_has_it_until_it_is_disposed_and_the_next_one_has_a_larger_token()
    {
        var first = await _locks.AcquireAsync("bill");
        Assert.Null(await _locks.TryAcquireAsync("bill"));
        Assert.NotNull(await _locks.TryAcquireAsync("mail"));
        var waiting = _locks.AcquireAsync("bill");

        await first.DisposeAsync();
        await first.DisposeAsync();

        var second = await waiting;
        Assert.True(second.Token > first.Token);
        Assert.False(second.Lost.IsCancellationRequested);
        await second.DisposeAsync();
        // Its key is there for another moment.
        Assert.NotNull(await _locks.TryAcquireAsync("bill"));
    }

    [Fact]
    public async Task A_ttl_that_no_timer_can_wait_for_is_refused_before_the_lock_is_taken()
    {
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => _locks.AcquireAsync("bill", TimeSpan.FromDays(63)));
        Assert.Empty(_map.Keys);

        await using var longest = await _locks.AcquireAsync("bill", TimeSpan.FromDays(62));
    }

    [Fact]
    public async Task A_holder_that_lives_keeps_it()
    {
        await using var held = await _locks.AcquireAsync("bill");

        for (var i = 0; i < 10; i++)
            await RenewalAsync(RenewEvery, RenewEvery);

        Assert.False(held.Lost.IsCancellationRequested);
        Assert.Null(await _locks.TryAcquireAsync("bill"));
    }

    [Fact]
    public async Task A_holder_that_reaches_nobody_learns_that_it_is_lost_before_the_next_one_has_it()
    {
        var held = await _locks.AcquireAsync("bill");
        _map.IsAway = true;

        _time.Advance(TimeSpan.FromSeconds(7.9));
        Assert.False(held.Lost.IsCancellationRequested);
        _time.Advance(TimeSpan.FromSeconds(0.1));
        Assert.True(held.Lost.IsCancellationRequested);

        _map.IsAway = false;
        Assert.Null(await _locks.TryAcquireAsync("bill"));
        _time.Advance(TimeSpan.FromSeconds(2));
        await using var next = await _locks.TryAcquireAsync("bill");
        Assert.True(next!.Token > held.Token);
        // What the former holder does now is nothing to the next one.
        await held.DisposeAsync();
        Assert.Null(await _locks.TryAcquireAsync("bill"));
    }

    [Fact]
    public async Task A_renewal_whose_answer_is_lost_does_not_lose_the_lock()
    {
        await using var held = await _locks.AcquireAsync("bill");
        _map.LosesAnswer = true;

        var soon = TimeSpan.FromMilliseconds(500);
        await RenewalAsync(RenewEvery, soon);
        await RenewalAsync(soon, RenewEvery);
        for (var i = 0; i < 5; i++)
            await RenewalAsync(RenewEvery, RenewEvery);

        Assert.False(_map.LosesAnswer);
        Assert.False(held.Lost.IsCancellationRequested);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_lock_left_behind_by_a_failed_call_does_not_block_its_owner(bool byRelease)
    {
        await LeaveBehindAsync(byRelease);

        await using var held = await _locks.TryAcquireAsync("bill");

        Assert.NotNull(held);
        // The cleanup must spare the new holder.
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Null(await _locks.TryAcquireAsync("bill"));
        Assert.Null(await new MapLocks(_map, _time).TryAcquireAsync("bill"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_lock_left_behind_by_a_failed_call_is_freed_before_it_expires(bool byRelease)
    {
        await LeaveBehindAsync(byRelease);
        var others = new MapLocks(_map, _time);
        Assert.Null(await others.TryAcquireAsync("bill"));

        _time.Advance(TimeSpan.FromSeconds(1));

        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        await using var next = await others.AcquireAsync("bill", cancellation: timeout.Token);
    }

    [Fact]
    public async Task A_lock_that_somebody_has_deleted_is_lost()
    {
        await using var held = await _locks.AcquireAsync("bill");

        await _map.DeleteAsync("lock:bill");
        _time.Advance(RenewEvery);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.Delay(Timeout.Infinite, held.Lost));
    }

    [Fact]
    public async Task A_time_that_a_failover_may_take_is_refused() =>
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() =>
            _locks.AcquireAsync("bill", TimeSpan.FromMilliseconds(900))
        );

    private async Task LeaveBehindAsync(bool byRelease)
    {
        if (byRelease)
        {
            var held = await _locks.AcquireAsync("bill");
            _map.IsAway = true;
            await held.DisposeAsync();
            _map.IsAway = false;
            return;
        }
        _map.LosesAnswer = true;
        await Assert.ThrowsAsync<MapException>(() => _locks.TryAcquireAsync("bill"));
    }

    /// <summary>Lets a holder renew its lock, and returns when it waits for the next time.</summary>
    private async Task RenewalAsync(TimeSpan due, TimeSpan next)
    {
        while (_time.Timers.Reader.TryRead(out _)) { }
        _time.Advance(due);
        while (await _time.Timers.Reader.ReadAsync() != next) { }
    }

    /// <summary>Tells for how long somebody begins to wait.</summary>
    private sealed class TimeWithTimers : FakeTimeProvider
    {
        public Channel<TimeSpan> Timers { get; } = Channel.CreateUnbounded<TimeSpan>();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = base.CreateTimer(callback, state, dueTime, period);
            Timers.Writer.TryWrite(dueTime);
            return timer;
        }
    }
}
