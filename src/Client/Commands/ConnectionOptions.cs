using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Failover.Client.Api;
using Failover.Client.Local;
using Failover.Messages;

namespace Failover.Client.Commands;

/// <summary>The options shared by commands that connect to nodes, and factories for such commands.</summary>
internal sealed class ConnectionOptions
{
    private readonly CommandEnvironment _environment;

    public ConnectionOptions(CommandEnvironment environment)
    {
        _environment = environment;
        Timeout.Validators.Add(result =>
        {
            if (
                result.Tokens is [var token]
                && !(
                    double.TryParse(token.Value, CultureInfo.InvariantCulture, out var seconds)
                    && seconds is >= 0.1 and <= 3600
                )
            )
                result.AddError($"--timeout must be a number of seconds between 0.1 and 3600, not '{token.Value}'");
        });
    }

    public Option<string[]> Endpoint { get; } =
        new("--endpoint", "-e")
        {
            Description = $"HTTP address of any node; repeatable [or {Endpoints.VariableName}]",
            HelpName = "URL",
            DefaultValueFactory = _ => [],
        };

    /// <summary>For a formation with a private CA.</summary>
    public Option<string?> Authorities { get; } =
        new("--ca")
        {
            Description =
                $"CA certificates (PEM) to trust for https endpoints [or {CertificateCheck.VariableName}; default: the system trust store]",
            HelpName = "FILE",
        };

    public Option<string?> Directory { get; } =
        new("--dir")
        {
            Description = $"directory of the local formation [default: {LocalFormation.DefaultDirectory}]",
            HelpName = "DIR",
        };

    public Option<bool> Json { get; } = new("--json") { Description = "print JSON" };

    private Option<double> Timeout { get; } =
        new("--timeout")
        {
            Description = "how long to keep retrying, in seconds",
            HelpName = "SECONDS",
            DefaultValueFactory = _ => 10,
        };

    /// <summary>A command that talks to nodes.</summary>
    public Command Command(
        string name,
        string description,
        Func<FormationApi, ParseResult, CancellationToken, Task> run,
        params IEnumerable<Symbol> symbols
    )
    {
        var command = OptionFactory.Command(name, description, [.. symbols, Endpoint, Authorities, Directory, Timeout]);
        command.SetAction(
            async (parsed, cancel) =>
            {
                using var api = Connect(parsed);
                await run(api, parsed, cancel);
                return ExitCode.Done;
            }
        );
        return command;
    }

    /// <summary>A data or switchover command. In the console it uses the gateway, unless the user specifies the nodes.</summary>
    public Command MapCommand(
        string name,
        string description,
        Func<IMapClient, ParseResult, CancellationToken, Task> run,
        params IEnumerable<Symbol> symbols
    ) =>
        Command(
            name,
            description,
            (api, parsed, cancel) =>
            {
                var isNamed = parsed.GetValue(Endpoint) is { Length: > 0 } || parsed.GetValue(Directory) is not null;
                return run(isNamed ? api : _environment.Gateway ?? api, parsed, cancel);
            },
            symbols
        );

    /// <summary>A command that formats an API response, or prints it as JSON.</summary>
    public Command View<T>(
        string name,
        string description,
        string path,
        Func<DocumentsContext, JsonTypeInfo<T>> type,
        Action<T, ParseResult> show,
        params IEnumerable<Symbol> symbols
    ) =>
        Command(
            name,
            description,
            async (api, parsed, cancel) =>
            {
                var answer = await api.GetAsync(path, cancel);
                if (parsed.GetValue(Json))
                    Print(FormationApi.Parse(answer, DocumentsContext.Default.JsonElement));
                else
                    show(FormationApi.Parse(answer, type(DocumentsContext.Default)), parsed);
            },
            [.. symbols, Json]
        );

    public FormationApi Connect(ParseResult parsed, TimeSpan? timeout = null) =>
        new(
            Endpoints.Connect(
                parsed.GetValue(Endpoint) ?? [],
                parsed.GetValue(Directory),
                timeout ?? TimeSpan.FromSeconds(parsed.GetValue(Timeout)),
                _environment,
                parsed.GetValue(Authorities)
            )
        );

    public LocalFormation Local(ParseResult parsed) => LocalFormation.In(parsed.GetValue(Directory), _environment);

    /// <summary>The formation that <c>up</c> started, if the command targets it.</summary>
    public LocalFormation? LocalIfAddressed(ParseResult parsed) =>
        parsed.GetValue(Endpoint) is not { Length: > 0 }
        && (
            parsed.GetValue(Directory) is not null
            || string.IsNullOrEmpty(_environment.Variable(Endpoints.VariableName))
        )
        && Local(parsed) is var local
        && local.TryRead() is not null
            ? local
            : null;

    /// <summary>Connects only to these nodes, with the command's token and certificates.</summary>
    public FormationApi Connect(ParseResult parsed, IEnumerable<string> endpoints) =>
        new(
            Endpoints.Connect(
                [.. endpoints],
                parsed.GetValue(Directory),
                TimeSpan.FromSeconds(parsed.GetValue(Timeout)),
                _environment,
                parsed.GetValue(Authorities),
                LocalIfAddressed(parsed)?.Read()
            )
        );

    public void Print(JsonElement json) => _environment.Out.WriteLine(ValueText.Indent(json));

    public Argument<string> Node(string description)
    {
        var argument = OptionFactory.Argument("NODE", description);
        argument.CompletionSources.Add(_ => NodeNames());
        return argument;
    }

    /// <summary>For completion: reads the formation file, so that typing never waits for the network.</summary>
    public IEnumerable<string> NodeNames() =>
        LocalFormation.In(null, _environment).TryRead()?.Nodes.Select(node => node.Name) ?? [];
}
