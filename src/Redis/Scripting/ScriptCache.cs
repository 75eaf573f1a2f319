using Failover.Redis.Scripting.Runtime;

namespace Failover.Redis.Scripting;

/// <summary>Compiled scripts by source. The oldest are evicted first.</summary>
internal sealed class ScriptCache
{
    public const string ChunkName = "user_script";
    private const int MaxScripts = 1000;
    private const int MaxSourceBytes = 4 << 20;

    private readonly Dictionary<Bytes, CompiledFunction> _scripts = [];
    private readonly Queue<Bytes> _order = [];
    private long _sourceBytes;

    /// <exception cref="ErrorReplyException">A syntax error.</exception>
    public CompiledFunction Get(Bytes source, Budget budget)
    {
        if (_scripts.TryGetValue(source, out var script))
            return script;
        try
        {
            var body = source;
            Shebang.Take(ref body);
            script = CompiledFunction.Compile(body.Span, ChunkName, budget);
        }
        catch (LuaException error)
        {
            throw new ErrorReplyException($"ERR Error compiling script (new function): {error.Value.AsString}");
        }

        _sourceBytes += source.Length;
        while ((_order.Count >= MaxScripts || _sourceBytes > MaxSourceBytes) && _order.TryDequeue(out var oldest))
        {
            _scripts.Remove(oldest);
            _sourceBytes -= oldest.Length;
        }

        // The source may be a slice of a large request buffer.
        var copy = new Bytes(source.Span.ToArray());
        _order.Enqueue(copy);
        return _scripts[copy] = script;
    }
}
