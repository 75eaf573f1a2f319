using Failover.Node;

namespace Invoices;

public interface IInvoiceSender
{
    /// <summary>After a failover, the last invoice may be sent again, with the same number and a higher epoch.</summary>
    Task SendAsync(long number, long epoch, CancellationToken cancellation);
}

/// <summary>Sends invoices with consecutive numbers. The map holds the last number, so a successor continues from there.</summary>
public sealed class Invoicing(IReplicatedMap map, IInvoiceSender sender) : IPrimaryService
{
    public async Task RunAsync(PrimaryTerm term)
    {
        var number = (await map.GetAsync<long>("last-invoice", term.Lost))?.Value ?? 0;
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (await timer.WaitForNextTickAsync(term.Lost))
        {
            await sender.SendAsync(++number, term.Epoch, term.Lost);
            await map.PutAsync("last-invoice", number, term.Lost);
        }
    }
}

public static class InvoicingExtensions
{
    /// <summary>The registrations that the program and its tests share.</summary>
    public static IHostApplicationBuilder AddInvoicing(this IHostApplicationBuilder builder) =>
        builder.AddPrimaryService<Invoicing>();
}
