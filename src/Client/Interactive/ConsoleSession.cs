using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.RegularExpressions;
using Failover.Client.Api;
using Failover.Client.Commands;
using Failover.Client.Output;
using Failover.Core.Consensus;
using PrettyPrompt;

namespace Failover.Client.Interactive;

/// <summary>The interactive console: runs the CLI's commands, and prints the formation's decisions as they happen.</summary>
/// <remarks>
/// Data commands and decisions use actor messages once a node's gateway has responded, and HTTP until then. A formation with a secret or
/// mutual TLS admits only nodes to its remoting port, so there the console stays on HTTP.
/// </remarks>
internal sealed partial class ConsoleSession(CommandEnvironment environment) : IAsyncDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private readonly ConcurrentQueue<string> _pendingLines = [];
    private readonly Lock _showing = new();
    private PeriodicTimer? _pollTimer;
    private Task _polling = Task.CompletedTask;
    private string[] _nodes = [];
    private GatewayClient? _gateway;
    private long _seen;
    private volatile bool _isTyping;

    public async Task<int> RunAsync()
    {
        environment.Out.WriteLine("Tab completes, ↑ recalls history, `help` lists commands, `exit` quits");
        await using var prompt = new Prompt(
            callbacks: new Completion(environment),
            console: new Keyboard(),
            // Enter runs the typed text instead of accepting a completion.
            configuration: new PromptConfiguration(
                new KeyBindings(commitCompletion: new([new(ConsoleKey.Tab)])),
                prompt: "failover> "
            )
        );
        try
        {
            while (true)
            {
                await ConnectAsync();
                while (_pendingLines.TryDequeue(out var line))
                    environment.Out.WriteLine(line);
                environment.Shutdown.Reset();
                _isTyping = true;
                var typed = await Task.Run(prompt.ReadLineAsync).WaitAsync(environment.Shutdown.Requested);
                _isTyping = false;
                if (typed.IsSuccess && !await ExecuteAsync(typed.Text))
                    return ExitCode.Done;
            }
        }
        catch (OperationCanceledException)
        {
            // The terminal was closed, or the process received a termination signal.
            return ExitCode.Done;
        }
    }

    /// <param name="text">Each line is a command: several may have been pasted.</param>
    /// <returns>False when the user exits.</returns>
    public async Task<bool> ExecuteAsync(string text)
    {
        foreach (var line in Line().Matches(text).Select(line => line.Value))
        {
            if (!await ExecuteLineAsync(line))
                return false;
        }

        return true;
    }

    /// <summary>Whether the command continues on the next line.</summary>
    public static bool HasOpenQuote(string text) =>
        Word().Matches(text).Any(word => word.Groups[3].Value is ['\'' or '"', ..]);

    private async Task<bool> ExecuteLineAsync(string line)
    {
        // Elsewhere such quotes belong to the text, as in JSON or in the HOCON of --set.
        var pattern = Update().IsMatch(line) ? PairOrWord() : Word();
        string[] words =
        [
            .. pattern
                .Matches(line)
                .Select(word => string.Concat(word.Groups.Values.Skip(1).Select(part => part.Value))),
        ];
        switch (words)
        {
            case []:
                return true;
            case ["exit" or "quit"]:
                return false;
            case ["help", .. var command]:
                await Application.RunCommandAsync([.. command, "--help"], environment);
                return true;
            // "failover status" means "status" here.
            case ["failover", [not '-', ..], ..]:
                await Application.RunCommandAsync(words[1..], environment);
                return true;
            default:
                await Application.RunCommandAsync(words, environment);
                return true;
        }
    }

    public async ValueTask DisposeAsync()
    {
        _pollTimer?.Dispose();
        await _polling;
        environment.Gateway = null;
        if (_gateway is not null)
            await _gateway.DisposeAsync();
    }

    /// <summary>Connects or reconnects to the cluster: the last command may have started a different one.</summary>
    private async Task ConnectAsync()
    {
        try
        {
            using var client = Endpoints.Connect([], null, TimeSpan.FromSeconds(1), environment);
            var cluster = await new FormationApi(client).ClusterAsync(CancellationToken.None);
            string[] nodes = [.. cluster.Nodes.Select(node => node.Address).OfType<string>()];
            if (nodes.Intersect(_nodes).Any())
                return;
            await DisposeAsync();
            (_nodes, _seen) = (nodes, cluster.Version);
            // Remoting is not encrypted here. Without a token the gateway sends no state, and the commands keep to HTTPS.
            var isSecret = cluster.Nodes.Any(node => node.Http?.StartsWith("https", StringComparison.Ordinal) == true);
            _gateway = new GatewayClient(nodes, OnLearned, isSecret ? "" : client.Token);
            _pollTimer = new(PollInterval);
            _polling = PollAsync(Endpoints.Connect([], null, PollInterval, environment), _pollTimer);
        }
        catch (CommandException)
        {
            // No node is running or responding. The next command that needs one reports it.
        }
    }

    private async Task PollAsync(FormationClient client, PeriodicTimer timer)
    {
        using var api = new FormationApi(client);
        while (await timer.WaitForNextTickAsync() && environment.Gateway is null)
        {
            try
            {
                Show([.. (await api.HistoryAsync(CancellationToken.None)).Events]);
            }
            catch (CommandException)
            {
                // No node is responding. The history keeps the decisions for the next poll.
            }
        }
    }

    private void OnLearned(FormationState state)
    {
        environment.Gateway = _gateway;
        Show([.. state.History.Select(ToDocument)]);
    }

    private void Show(DecisionDocument[] history)
    {
        lock (_showing)
        {
            foreach (var one in DecisionView.After(_seen, history))
            {
                _seen = one.Version;
                Notify(DecisionView.Line(one));
            }
        }
    }

    /// <summary>Shows a line above the one that is being typed, or after the command that is running.</summary>
    private void Notify(string line)
    {
        if (!_isTyping)
            _pendingLines.Enqueue(line);
        else
            // Make room below, move up, save the cursor, insert a line, then restore the cursor one line further down.
            environment.Out.Write($"\eD\e[A\e7\r\e[L{line[..Math.Min(line.Length, Console.WindowWidth)]}\e8\e[B");
    }

    private static DecisionDocument ToDocument(HistoryEvent one) =>
        new(
            one.Version,
            DateTimeOffset.FromUnixTimeMilliseconds(one.At.UnixMilliseconds).ToString("O"),
            JsonNamingPolicy.KebabCaseLower.ConvertName($"{one.Kind}"),
            one.Partition?.Value,
            one.Epoch.Value,
            one.From?.Value,
            one.To?.Value,
            one.Explanation,
            one.Evidence,
            one.Phases is { } phases ? Durations(phases) : null
        );

    private static Dictionary<string, double> Durations(PhaseTimes phases)
    {
        Dictionary<string, double> durations = new()
        {
            ["detected"] = phases.Detected,
            ["decided"] = phases.Decided,
            ["promoted"] = phases.Promoted,
        };
        if (phases.Drained is { } drained)
            durations["drained"] = drained;
        return durations;
    }

    /// <summary>Quoted text may span several lines.</summary>
    [GeneratedRegex("""(?:(?<!\S)(?:'[^']*'|"[^"]*")|[^\r\n])+""")]
    private static partial Regex Line();

    [GeneratedRegex("""'([^']*)'|"([^"]*)"|(\S+)""")]
    private static partial Regex Word();

    [GeneratedRegex("""([^\s'"=]+=)(?:'([^']*)'|"([^"]*)")(?!\S)|'([^']*)'|"([^"]*)"|(\S+)""")]
    private static partial Regex PairOrWord();

    [GeneratedRegex(@"^\s*(?:failover\s+)?update\s")]
    private static partial Regex Update();
}
