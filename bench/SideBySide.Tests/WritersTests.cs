using Failover.Bench;
using Failover.Bench.SideBySide;
using Failover.Bench.SideBySide.Contestants;

namespace Failover.SideBySide.Tests;

public sealed class WritersTests
{
    private static readonly CancellationToken Deadline = new CancellationTokenSource(TimeSpan.FromSeconds(30)).Token;

    [Fact]
    public async Task Finds_the_first_write_under_a_new_rule_and_what_was_acknowledged_at_all()
    {
        await using var contestant = new Fake();
        await using var writers = new Writers(contestant);
        Assert.Equal((0, 1), Of(await writers.FirstBut(new HashSet<long>(), Deadline)));

        contestant.Leader = 2;

        Assert.Equal((2, 3), Of(await writers.FirstBut(new HashSet<long> { 1 }, Deadline)));
        await writers.Stop();
        Assert.Equal(contestant.Written.Order(), writers.All.Select(w => w.Key).Order());
    }

    [Fact]
    public void A_quantile_is_one_of_the_values()
    {
        Assert.Equal(2, Quantile.Of([4, 1, 3, 2], 0.5));
        Assert.Equal(4, Quantile.Of([4, 1, 3, 2], 0.99));
    }

    private static (int Server, long Rule) Of(Acknowledged write) => (write.Server, write.Rule);

    /// <summary>Only the leader takes writes; another one throws or refuses.</summary>
    private sealed class Fake : Contestant
    {
        public volatile int Leader;

        public System.Collections.Concurrent.ConcurrentBag<string> Written { get; } = [];

        public override Task<int> Start(CancellationToken cancellation) => Task.FromResult(Leader);

        public override IClient Connect(int server) => new Client(this, server);

        private sealed class Client(Fake fake, int server) : IClient
        {
            public Task<long?> Write(string key, string value, CancellationToken cancellation)
            {
                if (fake.Leader != server)
                    return server == 1 ? throw new IOException("gone") : Task.FromResult<long?>(null);
                fake.Written.Add(key);
                return Task.FromResult<long?>(server + 1);
            }

            public Task<IEnumerable<string>> Keys(CancellationToken cancellation) =>
                Task.FromResult<IEnumerable<string>>(fake.Written);

            public void Dispose() { }
        }
    }
}
