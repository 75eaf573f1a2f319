using Failover.Core.Store;
using Failover.Redis.Server;

namespace Failover.Redis.Tests.Server;

public sealed class KeyspaceEventsTests
{
    private readonly PubSub _node = new();
    private readonly RedisClient _subscriber = new(() => { }, () => false);

    [Fact]
    public async Task A_replica_that_moves_in_and_out_repeats_no_event()
    {
        await _node.Subscribe(
            [
                ["SUBSCRIBE"u8.ToArray(), "__keyevent@0__:set"u8.ToArray()],
            ],
            _subscriber,
            long.MaxValue
        );

        FromPrimary(2);
        FromLog(1, 2);
        FromPrimary(3);
        _node.KeyspaceEvents.UseLog(0, isLocal: true);
        FromLog(3, 4);
        FromPrimary(4);
        FromLog(5);
        _node.KeyspaceEvents.UseLog(0, isLocal: false);
        FromPrimary(5, 6);

        var output = new PackedBuffer();
        _subscriber.WriteMessages(output);
        Assert.Equal(["k2", "k3", "k4", "k5", "k6"], $"{output.Take()}".Split("\r\n").Where(word => word is ['k', _]));
    }

    private void FromLog(params int[] sequences)
    {
        foreach (var sequence in sequences)
            _node.KeyspaceEvents.Notify(0, sequence, $"k{sequence}", "set", KeyEvents.OnEventChannel, isPrimary: false);
    }

    private void FromPrimary(params int[] sequences)
    {
        foreach (var sequence in sequences)
            _node.KeyspaceEvents.Receive([
                .. $"KEYEVENT 0 {sequence} __keyevent@0__:set k{sequence}"
                    .Split(' ')
                    .Select(System.Text.Encoding.ASCII.GetBytes),
            ]);
    }
}
