using System.Globalization;

namespace Failover.PostgresChaos;

/// <param name="Duration">No fault starts after this time, unless it belongs to the first round.</param>
/// <param name="Timeout">How long a failover or a recovery may take.</param>
internal sealed record Options(int Seed, TimeSpan Duration, TimeSpan Timeout, ImmutableArray<Fault> Faults)
{
    private const string Command = "dotnet run --no-build --project tests/system/PostgresChaos --";

    public static string Usage =>
        $"""
            usage: {Command} [options]
              --seed N            selects the order, the targets and the lengths of the faults [default: random]
              --duration SECONDS  how long to inject faults; each one runs at least once [default: 0]
              --timeout SECONDS   how long a failover or a recovery may take [default: 60]
              --faults A,B        the faults or controls to inject [default: all faults]
            faults:
            {List(Fault.All)}
            controls, which must fail the run:
            {List(Controls.All)}
            """;

    public string ReplayCommand =>
        $"{Command} --seed {Seed} --duration {Duration.TotalSeconds:0} --timeout {Timeout.TotalSeconds:0}"
        + (Faults == Fault.All ? "" : $" --faults {string.Join(',', Faults.Select(fault => fault.Name))}");

    /// <exception cref="FormatException">The message names the wrong argument.</exception>
    public static Options Parse(string[] arguments) =>
        arguments
            .Chunk(2)
            .Aggregate(
                new Options(Random.Shared.Next(), TimeSpan.Zero, TimeSpan.FromSeconds(60), Fault.All),
                (options, pair) =>
                    pair switch
                    {
                        ["--seed", var value] => options with { Seed = Number(value) },
                        ["--duration", var value] => options with { Duration = TimeSpan.FromSeconds(Number(value)) },
                        ["--timeout", var value] => options with { Timeout = TimeSpan.FromSeconds(Number(value)) },
                        ["--faults", var value] => options with { Faults = [.. value.Split(',').Select(Named)] },
                        _ => throw new FormatException($"'{pair[0]}' is not an option, or lacks its value"),
                    }
            );

    private static int Number(string value) =>
        int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw new FormatException($"'{value}' is not a whole number from 0 to {int.MaxValue}");

    private static Fault Named(string name) =>
        Fault.All.Concat(Controls.All).FirstOrDefault(fault => fault.Name == name)
        ?? throw new FormatException($"unknown fault '{name}'");

    private static string List(IEnumerable<Fault> faults) =>
        string.Join('\n', faults.Select(fault => $"  {fault.Name, -22}  {fault.Description}"));
}
