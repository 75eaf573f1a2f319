using System.Runtime.InteropServices;
using Failover.Client;
using Failover.Client.Commands;

var environment = CommandEnvironment.OfThisProcess();
using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Interrupt);
using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Interrupt);
using var hangup = PosixSignalRegistration.Create(PosixSignal.SIGHUP, Interrupt);
try
{
    if (!ProcessArguments.AreText(args))
    {
        environment.Error.WriteLine("failover: an argument is not valid UTF-8");
        return ExitCode.BadUsage;
    }

    return await Application.RunAsync(args, environment);
}
catch (IOException)
{
    // Even the error could not be written: the terminal was closed.
    return ExitCode.Failed;
}

void Interrupt(PosixSignalContext context)
{
    context.Cancel = true;
    environment.Shutdown.Signal();
}
