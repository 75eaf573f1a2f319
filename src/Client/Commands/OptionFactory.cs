using System.CommandLine;

namespace Failover.Client.Commands;

/// <summary>Shorthands for defining commands, arguments and options.</summary>
internal static class OptionFactory
{
    public static Command Command(string name, string description, params IEnumerable<Symbol> symbols)
    {
        var command = new Command(name, description);
        foreach (var symbol in symbols)
        {
            if (symbol is Argument argument)
                command.Add(argument);
            else if (symbol is Option option)
                command.Add(option);
            else
                command.Add((Command)symbol);
        }

        return command;
    }

    public static Argument<string> Argument(string name, string description) =>
        new(name) { Description = description, HelpName = name };

    public static Option<bool> Flag(string name, string description) => new(name) { Description = description };

    public static Option<T> Option<T>(string name, string value, string description) =>
        new(name) { Description = description, HelpName = value };

    /// <summary>An integer option with inclusive bounds.</summary>
    public static Option<long?> Number(string name, string description, long min, long max, long? otherwise = null)
    {
        var option = new Option<long?>(name) { Description = description, HelpName = "N" };
        if (otherwise is not null)
            option.DefaultValueFactory = _ => otherwise;
        option.Validators.Add(result =>
        {
            if (
                result.Tokens is [var token]
                && !(long.TryParse(token.Value, out var value) && value >= min && value <= max)
            )
                result.AddError($"{name} must be a whole number from {min} to {max}, not '{token.Value}'");
        });
        return option;
    }
}
