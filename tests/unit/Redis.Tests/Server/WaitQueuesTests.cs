using Failover.Core;
using Failover.Core.Store;
using Failover.Redis.Blocking;

namespace Failover.Redis.Tests.Server;

public sealed class WaitQueuesTests
{
    private static readonly Condition Jobs = new("jobs", DataType.List);

    private readonly StoredMap _map = new();
    private readonly List<string> _answers = [];
    private readonly WaitQueues _queues;
    private Instant _now;

    public WaitQueuesTests() => _queues = new(() => _now);

    [Fact]
    public void A_new_primary_restores_the_order_from_the_tickets()
    {
        Poll(2);
        Poll(1);

        Push();

        Assert.Equal(["1 called"], _answers);
    }

    [Fact]
    public void A_waiter_whose_node_is_gone_holds_up_the_next_only_for_the_grace_period()
    {
        Poll(1);
        Poll(2);
        Push();

        Advance(WaitQueues.Grace - TimeSpan.FromMilliseconds(1));
        Assert.Equal(["1 called"], _answers);
        Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal(["1 called", "2 called"], _answers);
    }

    [Fact]
    public void A_waiter_keeps_its_place_between_polls_and_is_forgotten_without_them()
    {
        Poll(1);
        Advance(WaitQueues.PollFor);
        Poll(2);
        Push();
        Poll(1);
        Assert.Equal(["1 not yet", "1 called"], _answers);

        Advance(WaitQueues.Grace);
        Advance(WaitQueues.Grace);
        Assert.True(_queues.IsEmpty);
    }

    [Fact]
    public void A_burst_calls_one_waiter_for_each_element_and_their_commands_are_queued_in_ticket_order()
    {
        foreach (var order in (long[])[1, 2, 3, 4])
            Poll(order);

        Push(elements: 3);
        Assert.Equal(["1 called", "2 called", "3 called"], _answers);

        _answers.Clear();
        Submit(3);
        Submit(1);
        Assert.Equal(["1 queued"], _answers);
        Submit(2);
        Assert.Equal(["1 queued", "2 queued", "3 queued"], _answers);
    }

    [Fact]
    public void A_command_waits_for_an_earlier_waiter_only_for_the_grace_period()
    {
        Poll(1);
        Poll(2);
        Push(elements: 2);
        Submit(2);

        Advance(WaitQueues.Grace);

        Assert.Equal(["1 called", "2 called", "2 queued"], _answers);
    }

    [Theory]
    [InlineData(1, 1, true)]
    [InlineData(2, 1, false)]
    [InlineData(2, 2, true)]
    [InlineData(Ticket.Last, 2, false)]
    [InlineData(Ticket.Last, 3, true)]
    public void A_command_takes_only_what_earlier_ones_leave(long order, long elements, bool mayTake)
    {
        Poll(1);
        Poll(2);

        Assert.Equal(mayTake, _queues.MayTake(new Ticket(order, order), Jobs, elements));
    }

    private void Poll(long order)
    {
        _queues.Poll(new Wait(new(order, order), 0, [Jobs], []), isCalled =>
            _answers.Add($"{order} {(isCalled ? "called" : "not yet")}")
        );
        _queues.Serve(_map);
    }

    private void Submit(long order)
    {
        _queues.SubmitInTurn(new(order, order), () => _answers.Add($"{order} queued"));
        _queues.Serve(_map);
    }

    private void Push(int elements = 1)
    {
        var list = new Value(DataType.List, string.Concat(Enumerable.Repeat("\u0001x", elements)));
        _queues.Changed(_map.Set(new Item(Jobs.Key, list, 1, 0)).Key);
        _queues.Serve(_map);
    }

    private void Advance(TimeSpan time)
    {
        _now += time;
        _queues.Sweep();
        _queues.Serve(_map);
    }
}
