return Failover.Simulation.Searching.CommandLine.Run(args, Console.Out);
