using Failover.Core.Store;
using Failover.Redis.Execution;
using Failover.Redis.Protocol;
using Failover.Redis.Routing;
using Failover.Redis.Server;

namespace Failover.Redis.Tests;

public sealed class ReadCombinerTests
{
    private readonly List<(int Partition, Bytes Payload, Action<Bytes, Failure?> Done)> _sent = [];
    private readonly List<Action> _endOfTurn = [];
    private readonly List<(string Key, Bytes Reply, Failure? Failure)> _results = [];
    private readonly ReadCombiner _reads;

    public ReadCombinerTests() =>
        _reads = new((partition, request, done) => _sent.Add((partition, request.Payload, done)), _endOfTurn.Add);

    [Fact]
    public void The_reads_of_a_turn_share_a_request_per_partition_and_get_their_own_replies()
    {
        Turn((0, "a"), (1, "b"), (0, "c"));
        Assert.Equal([(0, Gets("a", "c")), (1, Gets("b"))], _sent.Select(sent => (sent.Partition, sent.Payload)));

        _sent[0].Done(Replies(1, 22), null);

        Assert.Equal([("a", Replies(1), null), ("c", Replies(22), null)], _results);
    }

    [Fact]
    public void Reads_after_a_partial_reply_are_sent_alone()
    {
        Turn((0, "a"), (0, "b"), (0, "c"));

        _sent[0].Done(Replies(1), null);
        _sent[2].Done(Replies(3), null);

        Assert.Equal([Gets("b"), Gets("c")], _sent.Skip(1).Select(sent => sent.Payload));
        Assert.Equal([("a", Replies(1), null), ("c", Replies(3), null)], _results);
    }

    [Fact]
    public void A_failure_reaches_every_client()
    {
        var failure = new Failure("ERR", "no primary");
        Turn((0, "a"), (0, "b"));

        _sent[0].Done(default, failure);

        Assert.Equal([failure, failure], _results.Select(result => result.Failure));
    }

    [Fact]
    public void Pipelines_and_reads_that_may_be_slow_are_not_combined()
    {
        Assert.False(_reads.TryAdd(0, new(Gets("a", "b"), true), (_, _) => { }));
        Assert.False(
            _reads.TryAdd(0, new(new CommandUnit(UnitKind.Command).Encode("HGETALL", "a"), true), (_, _) => { })
        );
    }

    private static Bytes Gets(params string[] keys)
    {
        var units = new PackedBuffer();
        foreach (var key in keys)
            new CommandUnit(UnitKind.Command).WriteTo(units, ["get", key]);
        return units.Take();
    }

    private static Bytes Replies(params long[] values)
    {
        var replies = new PackedBuffer();
        foreach (var value in values)
            CommandUnitReply.Write(replies, UnitStatus.Done, Reply.Integer(value), false, []);
        return replies.Take();
    }

    private void Turn(params (int Partition, string Key)[] reads)
    {
        foreach (var (partition, key) in reads)
            Assert.True(
                _reads.TryAdd(partition, new(Gets(key), true), (reply, failure) => _results.Add((key, reply, failure)))
            );
        _endOfTurn.ForEach(action => action());
    }
}
