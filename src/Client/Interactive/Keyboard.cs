using PrettyPrompt.Consoles;

namespace Failover.Client.Interactive;

/// <summary>
/// Delivers every Enter as a key press of its own. The prompt treats keys that arrive together as pasted text, in which
/// Enter does not submit the line; keys arrive together over SSH, from tmux, and when typed while a command runs.
/// </summary>
internal sealed class Keyboard : SystemConsole, IConsole
{
    private static readonly ConsoleKeyInfo Enter = new('\r', ConsoleKey.Enter, false, false, false);

    private ConsoleKeyInfo? _next;
    private bool _followsEnter;

    bool IConsole.KeyAvailable
    {
        get
        {
            if (_followsEnter)
                return false;
            if (_next is null && KeyAvailable)
                _next = ReadKey(intercept: true);
            return _next is { } next && !IsEnter(next);
        }
    }

    ConsoleKeyInfo IConsole.ReadKey(bool intercept)
    {
        var key = _next ?? ReadKey(intercept);
        (_next, _followsEnter) = (null, IsEnter(key));
        // While a command runs, the terminal turns Enter into a line feed, which .NET reports as Ctrl+Enter.
        return key.KeyChar == '\n' ? Enter : key;
    }

    private static bool IsEnter(ConsoleKeyInfo key) => key.KeyChar is '\r' or '\n';
}
