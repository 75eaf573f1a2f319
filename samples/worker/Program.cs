// A Worker Service that numbers invoices on one node at a time. Without settings, in the Development environment, it is a single node.
using Failover.Node;
using Invoices;

var builder = Host.CreateApplicationBuilder(args);
builder.AddFailover().AddInvoicing();
builder.Services.AddSingleton<IInvoiceSender, ConsoleSender>();
builder.Build().Run();

internal sealed class ConsoleSender : IInvoiceSender
{
    public Task SendAsync(long number, long epoch, CancellationToken cancellation) =>
        Console.Out.WriteLineAsync($"invoice {number} in epoch {epoch}".AsMemory(), cancellation);
}
