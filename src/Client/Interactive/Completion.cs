using Failover.Client.Commands;
using PrettyPrompt;
using PrettyPrompt.Completion;
using PrettyPrompt.Consoles;
using PrettyPrompt.Documents;

namespace Failover.Client.Interactive;

/// <summary>Completions at the cursor, from the same command definitions that parse the line.</summary>
internal sealed class Completion(CommandEnvironment environment) : PromptCallbacks
{
    public IEnumerable<string> Of(string line)
    {
        var begun = line[StartOfWord(line, line.Length)..];
        var parsed = Application.Commands(environment).Parse(line);
        // Nothing valid can follow an unrecognized word.
        if (parsed.UnmatchedTokens.Any(token => token != begun))
            return [];
        return parsed
            .GetCompletions(line.Length)
            .Select(item => item.Label)
            .Concat(line == begun ? ["exit", "help"] : [])
            // The prompt itself would also offer `kill-primary` for "pri". Options are offered only after a hyphen.
            .Where(word =>
                word.StartsWith(begun, StringComparison.Ordinal) && word.StartsWith('-') == begun.StartsWith('-')
            );
    }

    /// <summary>Ctrl+D exits, as in a shell.</summary>
    protected override IEnumerable<(KeyPressPattern Pattern, KeyPressCallbackAsync Callback)> GetKeyPressCallbacks() =>
        [
            (new(ConsoleModifiers.Control, ConsoleKey.D), (text, _, _) =>
                Task.FromResult(text.Length == 0 ? new KeyPressCallbackResult("exit", output: null) : null)
            ),
        ];

    /// <summary>Within quotes Enter begins a new line, as in a shell.</summary>
    protected override Task<KeyPress> TransformKeyPressAsync(
        string text,
        int caret,
        KeyPress keyPress,
        CancellationToken cancellationToken
    ) =>
        Task.FromResult(
            keyPress.ConsoleKeyInfo.Key == ConsoleKey.Enter && ConsoleSession.HasOpenQuote(text)
                ? new KeyPress(new('\n', ConsoleKey.Enter, shift: true, alt: false, control: false))
                : keyPress
        );

    protected override Task<IReadOnlyList<CompletionItem>> GetCompletionItemsAsync(
        string text,
        int caret,
        TextSpan spanToBeReplaced,
        CancellationToken cancellationToken
    ) =>
        Task.FromResult<IReadOnlyList<CompletionItem>>([.. Of(text[..caret]).Select(word => new CompletionItem(word))]);

    protected override Task<TextSpan> GetSpanToReplaceByCompletionAsync(
        string text,
        int caret,
        CancellationToken cancellationToken
    ) => Task.FromResult(TextSpan.FromBounds(StartOfWord(text, caret), caret));

    private static int StartOfWord(string text, int caret) => text.LastIndexOf(' ', Math.Max(0, caret - 1)) + 1;
}
