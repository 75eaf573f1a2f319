using System.CommandLine;
using System.Globalization;
using Failover.Client.Interactive;

namespace Failover.Client.Commands;

/// <summary>Shell completion for <c>complete -C</c>.</summary>
internal static class CompletionCommand
{
    public static Command Create(CommandEnvironment environment)
    {
        // The shell passes the program, the current word and the previous one. They are ignored in favor of COMP_LINE.
        var words = new Argument<string[]>("WORD") { Arity = ArgumentArity.ZeroOrMore, Hidden = true };
        var command = OptionFactory.Command(
            "completion",
            "Shell completion: complete -C 'failover completion' failover (in zsh, first run: autoload bashcompinit; bashcompinit)",
            words
        );
        command.SetAction(_ =>
        {
            var line = environment.Variable("COMP_LINE") ?? "";
            if (int.TryParse(environment.Variable("COMP_POINT"), CultureInfo.InvariantCulture, out var caret))
                line = line[..Math.Clamp(caret, 0, line.Length)];
            // These two exist only in the interactive console.
            var offered = new Completion(environment).Of(line[(line.IndexOf(' ') + 1)..]).Except(["exit", "help"]);
            foreach (var word in offered)
                environment.Out.WriteLine(word);
            return ExitCode.Done;
        });
        return command;
    }
}
