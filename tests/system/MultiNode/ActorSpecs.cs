using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Hosting;
using Failover.Node;
using Failover.Node.Api;
using Failover.Node.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Failover.MultiNode;

public sealed class ActorSpecs
{
    [Fact]
    public async Task An_actor_runs_once_and_answers_messages_of_the_programs_own_types_also_after_a_kill()
    {
        var diary = new ConcurrentQueue<string>();
        await using var formation = await Found(diary);
        var (first, second) = (formation.Primary, formation.Standby);
        foreach (var node in formation.Running)
            Assert.Equal(new Billed("Ada", 1, first, 42), await Pay(formation, node));

        var epoch = formation.View.Epoch;
        await formation.Kill(first);
        await formation.Until("the others know the new primary", () =>
            formation.Running.All(n => formation.Journal.StateAt(new(n))?.ViewOf(new(0))?.Epoch > epoch)
        );
        foreach (var node in formation.Running)
            Assert.Equal(new Billed("Ada", 2, second, 42), await Pay(formation, node));

        Assert.Equal([$"{first} begins in 1", $"{first} ends in 1", $"{second} begins in 2"], diary);
    }

    [Fact]
    public async Task No_message_is_lost_when_the_actor_moves_in_order()
    {
        await using var formation = await Found([]);
        var second = formation.Standby;

        // Each asks again as soon as it is answered, until the actor has moved.
        var asking = formation.Running.SelectMany(node => Enumerable.Repeat(node, 10)).Select(AskUntilMoved).ToArray();
        Assert.Null((await formation.Operate("monitor1", new Operation.Switchover(null, null))).Refusal);

        await Task.WhenAll(asking);

        async Task AskUntilMoved(string via)
        {
            while ((await Pay(formation, via)).By != second) { }
        }
    }

    private static Task<Formation> Found(ConcurrentQueue<string> diary) =>
        Formation.Found(
            new FormationPlan
            {
                Configure = program =>
                    program
                        .AddPrimaryActor<Billing>("billing", (_, _, resolver, term) => resolver.Props<Billing>(term))
                        .Services.AddSingleton(diary),
            }
        );

    private static Task<Billed> Pay(Formation formation, string via) =>
        formation[via]
            .App.Services.GetRequiredService<IRequiredActor<Billing>>()
            .ActorRef.Ask<Billed>(new Bill("Ada", new Amount(42)), Journal.Timeout);

    private sealed record Amount(decimal Euros);

    private sealed record Bill(string To, Amount Amount);

    private sealed record Billed(string To, long Epoch, string By, decimal Euros);

    private sealed class Billing : ReceiveActor
    {
        private readonly ConcurrentQueue<string> _diary;
        private readonly string _node;
        private readonly PrimaryTerm _term;

        public Billing(ConcurrentQueue<string> diary, INodeService node, PrimaryTerm term)
        {
            (_diary, _node, _term) = (diary, node.Self.Value, term);
            Receive<Bill>(bill => Sender.Tell(new Billed(bill.To, term.Epoch, _node, bill.Amount.Euros)));
        }

        protected override void PreStart() => _diary.Enqueue($"{_node} begins in {_term.Epoch}");

        protected override void PostStop() => _diary.Enqueue($"{_node} ends in {_term.Epoch}");
    }
}
