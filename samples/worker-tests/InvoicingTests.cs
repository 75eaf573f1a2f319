using System.Collections.Concurrent;
using Failover.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Invoices.Tests;

public sealed class InvoicingTests
{
    [Fact]
    public async Task Numbering_continues_without_a_gap_when_the_primary_is_killed()
    {
        var sender = new RecordingSender();
        await using var formation = await TestFormation.StartAsync(builder =>
            builder.AddInvoicing().Services.AddSingleton<IInvoiceSender>(sender)
        );
        await formation.WaitUntilAsync("three invoices are sent", () => sender.Sent.Count >= 3);
        var primary = await formation.WaitForPrimaryAsync();
        var epoch = sender.Sent.Last().Epoch;

        await primary.KillAsync();

        await formation.WaitUntilAsync("a successor sends three", () => sender.Sent.Count(i => i.Epoch > epoch) >= 3);
        var numbers = sender.Sent.Select(invoice => (int)invoice.Number).ToArray();
        Assert.Equal(Enumerable.Range(1, numbers[^1]), numbers.Distinct());
        Assert.InRange(numbers.Length - numbers[^1], 0, 1);
    }

    private sealed class RecordingSender : IInvoiceSender
    {
        public ConcurrentQueue<(long Number, long Epoch)> Sent { get; } = new();

        public Task SendAsync(long number, long epoch, CancellationToken cancellation)
        {
            Sent.Enqueue((number, epoch));
            return Task.CompletedTask;
        }
    }
}
