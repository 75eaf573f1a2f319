using System.Text;

namespace Failover.Redis.Scripting;

/// <summary>The flags that a script declares in a first line such as <c>#!lua flags=allow-oom</c>, as in Redis 7.</summary>
[Flags]
internal enum ScriptFlags
{
    /// <summary>The script has no such line.</summary>
    None = 0,
    Declared = 1,
    AllowOom = 2,
    NoWrites = 4,
}

internal static class Shebang
{
    /// <param name="source">Loses the line, but not its line break, so that line numbers stay.</param>
    /// <exception cref="ErrorReplyException">The line is invalid.</exception>
    public static ScriptFlags Take(ref Bytes source)
    {
        if (!source.Span.StartsWith("#!"u8))
            return ScriptFlags.None;
        var end = source.Span.IndexOf((byte)'\n');
        if (end < 0)
            throw new ErrorReplyException("ERR Invalid script shebang");
        var words = Encoding
            .Latin1.GetString(source.Span[..end])
            .Split([' ', '\t', '\r'], StringSplitOptions.RemoveEmptyEntries);
        if (words[0] != "#!lua")
            throw new ErrorReplyException($"ERR Unexpected engine in script shebang: {words[0]}");
        source = new Bytes(source.Memory[end..]);
        return words.Skip(1).SelectMany(NamesIn).Aggregate(ScriptFlags.Declared, (all, name) => all | FlagOf(name));
    }

    private static string[] NamesIn(string option) =>
        option.Split('=', 2) is ["flags", var names]
            ? names.Split(',', StringSplitOptions.RemoveEmptyEntries)
            : throw new ErrorReplyException($"ERR Unknown lua shebang option: {option}");

    private static ScriptFlags FlagOf(string name) =>
        name switch
        {
            "allow-oom" => ScriptFlags.AllowOom,
            "no-writes" => ScriptFlags.NoWrites,
            "allow-stale" or "no-cluster" or "allow-cross-slot-keys" => ScriptFlags.None,
            _ => throw new ErrorReplyException($"ERR Unexpected flag in script shebang: {name}"),
        };
}
