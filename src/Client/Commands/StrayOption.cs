using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.RegularExpressions;

namespace Failover.Client.Commands;

/// <summary>Finds a misspelled option that the parser has taken for an argument, such as a key, a message or a file name.</summary>
internal static partial class StrayOption
{
    /// <returns>The usage error; null if there is none.</returns>
    public static string? Describe(ParseResult parsed)
    {
        var command = parsed.CommandResult.Command;
        var arguments = parsed
            .CommandResult.Children.OfType<ArgumentResult>()
            .Where(result => !result.Argument.Hidden)
            // The words after a program's name are its own options.
            .SelectMany(result => result.Argument.Name == "COMMAND" ? result.Tokens.Take(1) : result.Tokens)
            .ToHashSet(ReferenceEqualityComparer.Instance);
        var stray = parsed
            .Tokens.TakeWhile(token => token.Type != TokenType.DoubleDash)
            .Where(arguments.Contains)
            .Select(token => OptionName.Match(token.Value))
            .FirstOrDefault(match => match.Success);
        if (stray is null)
            return null;
        var meant = command.Options.FirstOrDefault(option => option.Name.TrimStart('-') == stray.Value.TrimStart('-'));
        return $"unknown option '{stray.Value}'; "
            + (meant is null ? "put -- before an argument that begins with '-'" : $"did you mean {meant.Name}?");
    }

    /// <summary>Negative numbers, a lone hyphen and sentences are arguments. Word processors turn hyphens into dashes.</summary>
    [GeneratedRegex(@"\A(?:--?|[–—])[A-Za-z][\w.-]*(?=[=:]|\z)")]
    private static partial Regex OptionName { get; }
}
