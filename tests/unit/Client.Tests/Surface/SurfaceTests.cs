using System.CommandLine;
using System.Reflection;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using Failover.Client.Commands;
using Failover.Formation;
using Failover.Node;
using Spectre.Console.Testing;

namespace Failover.Client.Tests.Surface;

/// <summary>What users rely on of the command and of the configuration. See <see cref="SurfaceList"/>.</summary>
public sealed class SurfaceTests
{
    [Fact]
    public void Every_command_keeps_its_name_its_options_and_their_defaults()
    {
        using var console = new TestConsole();

        SurfaceList.Check("commands.txt", Lines(Application.Commands(CommandRun.Environment(console)), "failover"));
    }

    [Fact]
    public void Every_exit_code_keeps_its_meaning() =>
        SurfaceList.Check(
            "exit-codes.txt",
            typeof(ExitCode)
                .GetFields(BindingFlags.Public | BindingFlags.Static)
                .Select(code => $"{code.GetRawConstantValue()} {code.Name}")
        );

    [Fact]
    public void Every_setting_keeps_its_name_and_its_default()
    {
        using var reference = new StreamReader(
            typeof(FailoverExtensions).Assembly.GetManifestResourceStream("reference.conf")!
        );
        var root = ConfigurationFactory.ParseString(reference.ReadToEnd()).GetConfig("failover").Root;

        SurfaceList.Check("settings.txt", Lines(root, "failover"));
    }

    private static IEnumerable<string> Lines(Command command, string path) =>
        [
            string.Join(' ', command.Arguments.Where(IsRequired).Select(argument => argument.Name).Prepend(path)),
            .. command
                .Arguments.Where(argument => !IsRequired(argument))
                .Select(argument => $"{path} [{argument.Name}]"),
            .. from option in command.Options
            from name in option.Aliases.Prepend(option.Name)
            select $"{path} {name}{Value(option)}",
            .. command.Subcommands.SelectMany(inner => Lines(inner, $"{path} {inner.Name}")),
        ];

    private static bool IsRequired(Argument argument) => argument.Arity.MinimumNumberOfValues > 0;

    private static string Value(Option option)
    {
        var value = option.HelpName is null ? "" : $" {option.HelpName}";
        return option.HasDefaultValue && option.GetDefaultValue() is { } given and not Array and not false
            ? FormattableString.Invariant($"{value} [{given}]")
            : value;
    }

    private static IEnumerable<string> Lines(HoconValue value, string path) =>
        value.IsObject()
            ? value.GetObject().Items.SelectMany(item => Lines(item.Value, $"{path}.{item.Key}"))
            :
            [
                $"{path} = {(value.IsArray() ? $"[{string.Join(", ", value.GetStringList())}]" : value.GetString())}".TrimEnd(),
            ];
}
