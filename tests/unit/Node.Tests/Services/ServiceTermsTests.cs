using System.Collections.Concurrent;
using Failover.Core.Leases;
using Failover.Messages;
using Failover.Node.Services;
using Microsoft.Extensions.Time.Testing;

namespace Failover.Node.Tests.Services;

public sealed class ServiceTermsTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ValidFor = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan Lapse = TimeSpan.FromMilliseconds(10);
    private static readonly Epoch One = new(1);

    private readonly FakeTimeProvider _time = new();
    private readonly MonotonicClock _clock;
    private readonly PublishedLease _lease = new();
    private readonly BlockingCollection<Run> _runs = [];
    private readonly BlockingCollection<bool> _givenUp = [];
    private readonly ServiceTerms _terms;

    public ServiceTermsTests()
    {
        _clock = new MonotonicClock(_time);
        _terms = Terms(stopTimeout: Timeout);
    }

    private sealed record Run(PrimaryTerm Term, TaskCompletionSource Ended);

    [Fact]
    public async Task A_term_is_lost_when_its_lease_has_run_out_and_not_while_it_is_renewed()
    {
        HoldsLease();
        await _terms.Begin(One);
        var run = Take(_runs);
        Assert.Equal(1, run.Term.Epoch);

        _time.Advance(ValidFor);
        HoldsLease();
        _time.Advance(ValidFor);
        Assert.False(run.Term.Lost.IsCancellationRequested);

        _time.Advance(Lapse);
        Assert.True(run.Term.Lost.WaitHandle.WaitOne(Timeout));
        run.Ended.SetResult();
    }

    [Fact]
    public async Task Without_a_lease_nothing_starts()
    {
        await _terms.Begin(One);
        await _terms.End();
        HoldsLease();
        await _terms.Begin(One.Next);
        await _terms.End();
        Assert.Empty(_runs);

        await _terms.Begin(One);
        Take(_runs).Ended.SetResult();
    }

    [Fact]
    public async Task After_a_lapse_the_services_start_anew_once_they_have_ended()
    {
        HoldsLease();
        await _terms.Begin(One);
        var first = Take(_runs);
        await _terms.Begin(One);
        Expire(first);

        HoldsLease();
        var again = _terms.Begin(One);
        Assert.Empty(_runs);
        first.Ended.SetResult();
        await again.WaitAsync(Timeout);

        Take(_runs).Ended.SetResult();
    }

    [Fact]
    public async Task Services_start_whenever_the_lease_returns_without_another_call()
    {
        await _terms.Begin(One);
        for (var lapses = 0; lapses < 3; lapses++)
        {
            HoldsLease();
            var run = Take(_runs);
            Assert.False(run.Term.Lost.IsCancellationRequested);
            Expire(run);
            run.Ended.SetResult();
        }

        await _terms.End().WaitAsync(Timeout);
        Assert.Empty(_runs);
    }

    [Fact]
    public async Task A_node_that_steps_down_during_a_lapse_starts_nothing_when_the_lease_returns()
    {
        HoldsLease();
        await _terms.Begin(One);
        var run = Take(_runs);
        Expire(run);

        var down = _terms.End();
        HoldsLease();
        run.Ended.SetResult();

        await down.WaitAsync(Timeout);
        Assert.Empty(_runs);
    }

    [Fact]
    public async Task A_node_that_steps_down_ends_its_services_first()
    {
        HoldsLease();
        await _terms.Begin(One);
        var run = Take(_runs);

        var down = _terms.End();
        Assert.True(run.Term.Lost.WaitHandle.WaitOne(Timeout));
        Assert.False(down.IsCompleted);
        run.Ended.SetResult();
        await down.WaitAsync(Timeout);
    }

    [Fact]
    public async Task A_service_that_does_not_end_is_given_up_with_its_process()
    {
        var terms = Terms(stopTimeout: TimeSpan.FromMilliseconds(50));
        HoldsLease();
        await terms.Begin(One);
        Take(_runs);

        _ = terms.End();

        Assert.True(Take(_givenUp));
    }

    [Fact]
    public async Task A_slow_service_ends_its_process_only_once_the_renewed_lease_is_lost()
    {
        using var overdue = new SemaphoreSlim(0);
        var setup = new ServiceSetup(_lease, Lapse, _clock, Start, TimeSpan.Zero, () => _givenUp.Add(true))
        {
            LeaseExcludesSuccessor = () => overdue.Release() >= 0,
        };
        var terms = new ServiceTerms(setup);
        HoldsLease();
        await terms.Begin(One);
        Take(_runs);

        _ = terms.End();
        // The second check follows one that found the lease held.
        Assert.True(await overdue.WaitAsync(Timeout) && await overdue.WaitAsync(Timeout));
        Assert.Empty(_givenUp);

        _time.Advance(ValidFor + Lapse);
        Assert.True(Take(_givenUp));
    }

    private ServiceTerms Terms(TimeSpan stopTimeout) =>
        new(new ServiceSetup(_lease, Lapse, _clock, Start, stopTimeout, () => _givenUp.Add(true)));

    private void Expire(Run run)
    {
        _time.Advance(ValidFor + Lapse);
        Assert.True(run.Term.Lost.WaitHandle.WaitOne(Timeout));
    }

    private void HoldsLease() => _lease.Publish(new Lease(One, _clock.Now + ValidFor));

    private Task Start(PrimaryTerm term)
    {
        var run = new Run(term, new());
        _runs.Add(run);
        return run.Ended.Task;
    }

    private static T Take<T>(BlockingCollection<T> from) =>
        from.TryTake(out var one, Timeout) ? one : throw new TimeoutException("nothing happened");
}
