using System.Diagnostics;
using System.Globalization;
using Failover.Simulation.Scenarios;
using Failover.Simulation.Scripted;
using Failover.Simulation.Sites;

namespace Failover.Simulation.Searching;

/// <summary>The simulator's options, and the command that they select.</summary>
internal sealed class CommandLine
{
    private const string Usage = """
        Usage: [--sites] [--profile NAME]... [--mutant NAME]... [COMMAND]

          --seeds N --from SEED  Search N consecutive seeds (the default command: 1000 seeds from 1)
          --replay SEED          Print every step of one seed
          --scenario NAME        Print every step of a scripted scenario; --from SEED varies its delays
          --mutants              Report how often each profile catches each mutant in --seeds N (default 20)
          --catches N            With --mutants: stop a profile after N catches (default 3)
          --profiles, --help     Print this text and the profiles
          --scale                Measure a formation of 50 nodes and 1,024 partitions

          --sites                Simulate two sites
          --profile NAME         Use only this profile; otherwise the seeds cycle through all
          --mutant NAME          Enable a deliberate bug, or select it for --mutants
        """;

    private readonly List<string> _profileNames = [];
    private readonly List<string> _mutants = [];
    private string? _command;
    private string? _scenario;
    private ulong _from = 1;
    private int? _seeds;
    private int _catches = 3;
    private bool _sites;

    private IReadOnlyList<Profile> AllProfiles => _sites ? SitesProfiles.All : Profiles.All;

    private string[] AllMutants => [.. MutantTable.All.Where(m => m.TwoSites == _sites).Select(m => m.Name)];

    /// <returns>The exit code: 0 on success, 1 after a violation or too many skips, 2 for invalid options.</returns>
    public static int Run(string[] args, TextWriter output)
    {
        var line = new CommandLine();
        try
        {
            line.Parse(new Queue<string>(args));
        }
        catch (FormatException invalid)
        {
            output.WriteLine($"{invalid.Message}\n\n{Usage}");
            return 2;
        }

        return line.Execute(output);
    }

    /// <summary>Runs a search and prints its summary.</summary>
    /// <param name="enforcesLimits">Whether too many skipped faults or checks fail it.</param>
    /// <returns>The exit code.</returns>
    public static int Search(Campaign campaign, ulong from, int seeds, bool enforcesLimits, TextWriter output)
    {
        var watch = Stopwatch.StartNew();
        campaign.Run(from, seeds);
        var tallies = campaign.Coverage.Tallies.Where(tally => tally.Planned > 0).ToList();
        tallies.ForEach(tally => tally.Print(output));
        var exceeded = tallies.FindAll(tally => enforcesLimits && tally.ExceedsLimit);
        exceeded.ForEach(tally => output.WriteLine($"error: too many {tally.Name}"));
        output.WriteLine(
            FormattableString.Invariant(
                $"traces {campaign.Traces:x16}, {campaign.Acknowledged} acknowledged writes, {seeds / watch.Elapsed.TotalMinutes:0} seeds a minute, {watch.Elapsed.TotalSeconds:0.0} s"
            )
        );
        output.WriteLine($"seeds={seeds} violations={campaign.Violations}");
        return campaign.Violations == 0 && exceeded.Count == 0 ? 0 : 1;
    }

    private void Parse(Queue<string> args)
    {
        while (args.TryDequeue(out var option))
        {
            string Value() =>
                args.TryDequeue(out var value) ? value : throw new FormatException($"{option} needs a value");
            ulong Seed() =>
                ulong.TryParse(Value(), CultureInfo.InvariantCulture, out var seed)
                    ? seed
                    : throw new FormatException($"{option} needs a seed");
            int Count() =>
                int.TryParse(Value(), CultureInfo.InvariantCulture, out var count) && count > 0
                    ? count
                    : throw new FormatException($"{option} needs a positive number");
            switch (option)
            {
                case "--seeds":
                    _seeds = Count();
                    break;
                case "--catches":
                    _catches = Count();
                    break;
                case "--from":
                    _from = Seed();
                    break;
                case "--replay":
                    (_command, _from) = (option, Seed());
                    break;
                case "--scenario":
                    (_command, _scenario) = (option, Value());
                    RequireKnown("scenario", [_scenario], [.. ScriptedScenario.All.Keys]);
                    break;
                case "--profile":
                    _profileNames.Add(Value());
                    break;
                case "--mutant":
                    _mutants.Add(Value());
                    break;
                case "--sites":
                    _sites = true;
                    break;
                case "--mutants" or "--scale" or "--profiles" or "--help":
                    _command = option;
                    break;
                default:
                    throw new FormatException($"Unknown option {option}");
            }
        }

        RequireKnown("profile", _profileNames, [.. AllProfiles.Select(p => p.Name)]);
        RequireKnown("mutant", _mutants, AllMutants);
        if (_mutants.Count > 1 && _command != "--mutants")
            throw new FormatException("Only --mutants takes more than one --mutant");
    }

    private static void RequireKnown(string what, List<string> names, string[] known)
    {
        if (names.Except(known).FirstOrDefault() is { } unknown)
            throw new FormatException($"Unknown {what} {unknown}; choose from {string.Join(", ", known)}");
    }

    private int Execute(TextWriter output)
    {
        Profile[] profiles = [.. AllProfiles.Where(p => _profileNames is [] || _profileNames.Contains(p.Name))];
        var mutant = _mutants.FirstOrDefault();
        switch (_command)
        {
            case "--scale":
                return ScaleRun.Print(output);
            case "--profiles" or "--help":
                output.WriteLine(Usage);
                List("Profiles", Profiles.All, output);
                List("Profiles with --sites", SitesProfiles.All, output);
                return 0;
            case "--mutants":
                var report = new MutantReport(profiles, _from, _seeds ?? 20, _catches);
                report.Print(_mutants is [] ? AllMutants : _mutants, output);
                return 0;
            case "--replay":
                return Replay(Profile.Of(_from, profiles), mutant, output);
            case "--scenario":
                var violation = ScriptedScenario.All[_scenario!].Run(_from, mutant, output.WriteLine);
                output.WriteLine(violation?.Message ?? "no violation");
                return violation is null ? 0 : 1;
            default:
                // The limits suit the whole cycle. A single profile may skip a check by design.
                var enforcesLimits = _profileNames is [];
                return Search(new Campaign(profiles, mutant, output), _from, _seeds ?? 1_000, enforcesLimits, output);
        }
    }

    private int Replay(Profile profile, string? mutant, TextWriter output)
    {
        var outcome = profile.Replay(_from, mutant, output);
        foreach (var tally in outcome.Coverage.Tallies.Where(tally => tally.Skipped > 0))
            tally.Print(output);
        output.WriteLine(
            $"{profile.Name}: trace {outcome.TraceHash:x16}, {outcome.Steps} steps, {outcome.Acknowledged} acknowledged writes: {outcome.What ?? "no violation"}"
        );
        return outcome.Violated ? 1 : 0;
    }

    private static void List(string title, IReadOnlyList<Profile> profiles, TextWriter output)
    {
        output.WriteLine($"\n{title}, and their seeds in each cycle of {profiles.Sum(p => p.Weight)}:");
        foreach (var profile in profiles)
            output.WriteLine($"  {profile.Name, -16} {profile.Weight, 2}  {profile.Description}");
    }
}
