// How long client libraries take to recover when the primary is killed, frozen or cut off. See docs/develop/redis.md#reconnecting. Needs root.
//   dotnet run -c Release --project bench/Clients -- [kill|freeze|cut]… [--rounds N] [--python PATH]
using System.CommandLine;
using Failover.Bench.Clients;
using Failover.Formation;

// StackExchange.Redis blocks pool threads while it asks the Sentinels, which would delay all other clients' reports.
ThreadPool.SetMinThreads(64, 64);

var faults = new Argument<Fault[]>("fault")
{
    Description = "What happens to the primary; all if none is named.",
    Arity = ArgumentArity.ZeroOrMore,
};
var rounds = new Option<int>("--rounds") { Description = "How often.", DefaultValueFactory = _ => 1 };
var python = new Option<string>("--python")
{
    Description = "A Python that has redis-py.",
    DefaultValueFactory = _ => "/usr/bin/python3",
};
var command = new RootCommand("Client libraries through a failure of the primary.") { faults, rounds, python };
command.SetAction(
    async (arguments, stop) =>
    {
        if (!HostNetwork.CanDelay)
        {
            Console.Error.WriteLine("error: cutting links needs root, iproute2 and /dev/net/tun");
            return 2;
        }

        using var programs = await ClientPrograms.Install(arguments.GetValue(python)!);
        var table = new RecoveryTable();
        foreach (var fault in arguments.GetValue(faults) is { Length: > 0 } named ? named : Enum.GetValues<Fault>())
        {
            for (var round = 0; round < arguments.GetValue(rounds); round++)
            {
                table.Add(fault, await Trial.Run(programs, fault, isCluster: false, stop));
                table.Add(fault, await Trial.Run(programs, fault, isCluster: true, stop));
            }
        }

        table.Print();
        return table.Holds ? 0 : 1;
    }
);

// Ctrl+C and SIGTERM end the nodes first.
var configuration = new InvocationConfiguration { ProcessTerminationTimeout = TimeSpan.FromMinutes(1) };
return await command.Parse(args).InvokeAsync(configuration);
