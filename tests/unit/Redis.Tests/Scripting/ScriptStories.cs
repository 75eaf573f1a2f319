using Failover.Redis.Scripting;

namespace Failover.Redis.Tests.Scripting;

/// <summary>An engine with 2 MiB of memory, whose commands return their arguments unless a test says otherwise.</summary>
public abstract class ScriptStories : IScriptHost
{
    private protected ScriptEngine Engine { get; set; } = new(2 << 20);

    private protected Func<Bytes[], Reply> OnCall { get; set; } = words => Reply.Array([.. words.Select(Reply.Bulk)]);

    Reply IScriptHost.Call(ReadOnlySpan<Bytes> words) => OnCall([.. words]);

    /// <returns>The reply in RESP2 with a bar for CRLF, or null after the time limit.</returns>
    protected string? Run(string script, int milliseconds = 60_000)
    {
        var output = new ArrayBufferWriter<byte>();
        try
        {
            if (Engine.Run(script, ["k"], ["a"], this, new(TimeSpan.FromMilliseconds(milliseconds))) is not { } reply)
                return null;
            reply.WriteTo(output, isResp3: false);
        }
        catch (ErrorReplyException error)
        {
            return $"-{error.Message}";
        }

        var text = Encoding.Latin1.GetString(output.WrittenSpan[..^2]).Replace("\r\n", "|");
        return string.Concat(text.Select(c => c is >= ' ' and <= '~' ? $"{c}" : $"\\x{(int)c:x2}"));
    }
}
