// Writes a billing entry ten times per second, on one of three nodes. See docs/develop/service.md for how to start them.
using System.Globalization;
using Failover.Node;

var builder = WebApplication.CreateBuilder(args);
builder.AddFailover("node.conf").AddPrimaryService<Billing>();
builder.Services.AddSingleton(new Ledger(builder.Configuration["ledger"] ?? "data/ledger"));
builder.Services.AddHealthChecks().AddFailover();
var app = builder.Build();
app.MapFailover();
app.Run();

/// <summary>Runs only on the primary.</summary>
internal sealed class Billing(Ledger ledger) : IPrimaryService
{
    public async Task RunAsync(PrimaryTerm term)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        do ledger.Add(term.Epoch, $"{DateTime.UtcNow:O} {Environment.ProcessId}");
        while (await timer.WaitForNextTickAsync(term.Lost));
    }
}

/// <summary>
/// A shared file that accepts entries only from the newest primary. In a database, this fencing is one statement:
/// <c>update ledger set epoch = @epoch, … where epoch &lt;= @epoch</c>. If no row changes, the write was rejected.
/// </summary>
internal sealed class Ledger(string path)
{
    public void Add(long epoch, string entry)
    {
        using var file = new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        file.Seek(-Math.Min(file.Length, 200), SeekOrigin.End);
        using var reader = new StreamReader(file);
        var last = reader.ReadToEnd().TrimEnd().Split('\n')[^1].Split(' ')[0];
        if (last.Length > 0 && long.Parse(last, CultureInfo.InvariantCulture) > epoch)
            throw new InvalidOperationException($"epoch {epoch} is over: {last} has begun");
        using var writer = new StreamWriter(file);
        writer.WriteLine($"{epoch} {entry}");
    }
}
