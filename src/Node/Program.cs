using System.Net.Sockets;
using System.Runtime.InteropServices;
using Failover.Node;
using Failover.Node.Application;
using Failover.Node.Hosting;

// Complete socket operations on the polling thread, which saves one thread switch per message.
Environment.SetEnvironmentVariable(ExternalCommand.InlineCompletions, "1");

// A signal must stop the process at any time, even between two runs of the node.
using var asked = new CancellationTokenSource();
using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, End);
using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, End);
using var hangup = Hangup.Ignore();

// Exit codes: 0 stopped or left the cluster on request · 1 could not run · 2 bad usage or settings · 3 too little memory.
try
{
    var commandLine = CommandLine.Parse(args);
    if (commandLine.Help)
    {
        Console.WriteLine(CommandLine.Usage);
        return 0;
    }

    if (commandLine.ChecksOnly)
    {
        Console.WriteLine($"the configuration of {await ConfigurationCheck.Run(Builder(commandLine))} is valid");
        return 0;
    }

    // A node that its peers removed from the cluster can rejoin, but only as a new run.
    var ending = ExitReason.Removed;
    for (var run = 0; ending == ExitReason.Removed && !asked.IsCancellationRequested; run++)
        ending = await Run(commandLine, isFirst: run == 0, asked.Token);
    if (ending != ExitReason.Broken)
        return 0;
    Console.Error.WriteLine("error: the node stopped unexpectedly; see its log");
    return 1;
}
catch (SettingsException wrong)
{
    Console.Error.WriteLine($"error: {wrong.Message}");
    return 2;
}
catch (InsufficientMemoryException small)
{
    Console.Error.WriteLine($"error: {small.Message}");
    return 3;
}
catch (OperationCanceledException)
{
    return 0; // Asked to stop before it had started.
}
catch (SocketException failed)
{
    Console.Error.WriteLine($"error: cannot listen on the address in failover.http: {failed.Message}");
    return 1;
}
catch (Exception failed) when (failed is StorageException or DataDirectoryException or IOException)
{
    Console.Error.WriteLine($"error: {failed.Message}");
    return 1;
}
catch (Exception unexpected)
{
    // An operator needs the message, not the stack trace. The type tells a developer where to look.
    Console.Error.WriteLine($"error: the node cannot run: {unexpected.GetType().Name}: {unexpected.Message}");
    return 1;
}

void End(PosixSignalContext signal)
{
    signal.Cancel = true;
    ShutdownWatchdog.EndWithin(ShutdownWatchdog.Orderly);
    asked.Cancel();
}

static WebApplicationBuilder Builder(CommandLine commandLine)
{
    var builder = WebApplication.CreateSlimBuilder(
        new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory }
    );
    builder.AddFailover(commandLine.ConfigFile, commandLine.Settings);
    builder.AddNodeLogging();
    return builder;
}

static async Task<ExitReason> Run(CommandLine commandLine, bool isFirst, CancellationToken asked)
{
    if (!asked.IsCancellationRequested)
        ShutdownWatchdog.CallOff();
    await using var app = Builder(commandLine).Build();
    if (isFirst)
        ShutdownWatchdog.Start();

    // Only here: an application that embeds a node keeps its own settings for the garbage collector.
    if (app.Services.GetRequiredService<NodeSettings>().HasData)
        HeapCompaction.OfProcess.Start(app.Services.GetRequiredService<ILogger<HeapCompaction>>());
    using var traces = app.StartTraceExport();
    app.MapFailover();
    await app.StartAsync(asked);
    await app.WaitForShutdownAsync(asked);
    return app.Services.GetRequiredService<NodeHost>().ExitReason;
}

/// <summary>The web SDK would make it public, and an application could then not name its own <c>Program</c> in tests.</summary>
internal sealed partial class Program;
