using System.Runtime.InteropServices;
using Failover.PostgresChaos;

if (args is ["--help" or "-h"])
{
    Console.WriteLine(Options.Usage);
    return 0;
}

Options options;
try
{
    options = Options.Parse(args);
}
catch (FormatException wrong)
{
    Console.Error.WriteLine($"error: {wrong.Message}\n\n{Options.Usage}");
    return 2;
}

if (!OperatingSystem.IsLinux() || PostgresInstance.Bin is null)
{
    Console.Error.WriteLine("error: this test needs Linux, and PostgreSQL in /usr/lib/postgresql or in POSTGRESQL_BIN");
    return 2;
}

// The nodes and the servers are detached, and would outlive this process.
using var interrupted = new CancellationTokenSource();
using var onInterrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Interrupt);
using var onTerminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Interrupt);
using var onHangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, Interrupt);
return await new ChaosRun(options, Console.Out).Run(interrupted.Token) ? 0 : 1;

void Interrupt(PosixSignalContext signal)
{
    signal.Cancel = true;
    interrupted.Cancel();
}
