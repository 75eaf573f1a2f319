using System.CommandLine;
using System.Globalization;
using Failover.Client.Interactive;

namespace Failover.Client.Commands;

/// <summary>Tells a shell what may follow, as its <c>complete -C</c> asks for it.</summary>
internal static class CompletionCommand
{
    public static Command Create(CommandEnvironment environment)
    {
        // The program, the word that is begun and the one before it: the line says more.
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
            // These two are words of the console.
            var offered = new Completion(environment).Of(line[(line.IndexOf(' ') + 1)..]).Except(["exit", "help"]);
            foreach (var word in offered)
                environment.Out.WriteLine(word);
            return ExitCode.Done;
        });
        return command;
    }
}
