using Failover.Core.Store;

namespace Failover.Simulation.Execution;

/// <summary>The operations that a <see cref="Script"/> needs, on the product's keyspace or on the reference model.</summary>
internal interface IScriptKeys
{
    (string? Text, long Version, long Deadline) Get(string key);

    /// <param name="ttl">Zero removes the deadline, and null keeps it.</param>
    void Set(string key, string text, TimeSpan? ttl);

    void Expire(string key, TimeSpan ttl);

    void Delete(string key);

    void Copy(string key, string to);

    string? GetField(string key, string field);

    /// <param name="text">Null removes the field.</param>
    void SetField(string key, string field, string? text);

    /// <summary>Appends to a list, and removes its first element if <paramref name="text"/> is null.</summary>
    /// <returns>The first element before the change.</returns>
    string? Shift(string key, string? text);
}

/// <summary>The simulator's command language: an atomic list of statements, such as <c>get a;set b 1 0</c>.</summary>
/// <remarks>A reply is one line: a random nonce, which tells two executions apart, and a word for each statement.</remarks>
internal sealed class Script(string text)
{
    public const string Nil = "-";

    /// <summary>The reply of a consuming script whose client has left.</summary>
    public const string Skipped = "skipped";

    /// <summary>Enough for a hash to leave its packed form, and for its trie to split.</summary>
    private const int ManyFields = 20;

    /// <summary>A list of four such elements is a tree.</summary>
    private const int ElementBytes = 260;

    public string[][] Statements { get; } = Array.ConvertAll(text.Split(';'), statement => statement.Split(' '));

    /// <summary>It runs out of time on the event loop, after it has made its changes.</summary>
    public bool IsSlow => Statements[0] is ["slow"];

    /// <summary>Its changes are rolled back.</summary>
    public bool Fails => Statements[^1] is ["fail"];

    /// <summary>It pops an element for its client, like <c>BRPOP</c>.</summary>
    public bool Consumes => Statements[^1] is ["take", _];

    public bool IsReadOnly => Statements.All(s => s[0] is "get" or "hget" or "stat" or "slow");

    public static Command.Execute Pipeline(params Script[] scripts)
    {
        var payload = new PackedBuffer();
        foreach (var script in scripts)
            payload.Write(new Bytes(script.ToString()));
        return new Command.Execute(payload.Take(), scripts.All(s => s.IsReadOnly));
    }

    public static Script[] Of(Command.Execute pipeline)
    {
        List<Script> scripts = [];
        for (var payload = new PackedReader(pipeline.Payload.Memory); !payload.IsAtEnd; )
            scripts.Add(new Script(payload.ReadText().ToString()));
        return [.. scripts];
    }

    public static string[] Replies(CommandResult result) =>
        ((CommandResult.Reply)result).Bytes.ToString().Split('\n')[..^1];

    public static TimeSpan Ttl(string milliseconds) => TimeSpan.FromMilliseconds(Number(milliseconds));

    public string Run(IScriptKeys keys, string nonce) =>
        $"{nonce} {string.Join(' ', Statements.Select(s => Run(s, keys, nonce) ?? Nil))}";

    public override string ToString() => text;

    private static long Number(string? text) =>
        long.Parse(text ?? "0", System.Globalization.CultureInfo.InvariantCulture);

    private static string? Run(string[] statement, IScriptKeys keys, string nonce)
    {
        switch (statement)
        {
            case ["get", var key]:
                return keys.Get(key).Text;
            case ["stat", var key]:
                return $"{keys.Get(key).Version}/{keys.Get(key).Deadline}";
            case ["hget", var key, var field]:
                return keys.GetField(key, field);
            case ["lock", var key, _, _] when keys.Get(key).Text is { } holder:
                return holder;
            case ["set" or "lock", var key, var value, var ttl]:
                keys.Set(key, value, Ttl(ttl));
                break;
            case ["random", var key]:
                keys.Set(key, nonce, TimeSpan.Zero);
                break;
            case ["incr", var key]:
                keys.Set(key, $"{Number(keys.Get(key).Text) + 1}", ttl: null);
                return keys.Get(key).Text;
            case ["expire", var key, var ttl]:
                keys.Expire(key, Ttl(ttl));
                break;
            case ["del", var key]:
                keys.Delete(key);
                break;
            case ["copy", var key, var to]:
                keys.Copy(key, to);
                break;
            case ["hset", var key, var field, var value]:
                keys.SetField(key, field, value == Nil ? null : value);
                break;
            case ["push", var key]:
                return keys.Shift(key, nonce.PadRight(ElementBytes, '.'))?.TrimEnd('.');
            case ["pop" or "take", var key]:
                return keys.Shift(key, null)?.TrimEnd('.');
            case ["hfill", var key]:
                for (var i = 0; i < ManyFields; i++)
                    keys.SetField(key, $"f{i}", nonce.PadRight(60, '.'));
                break;
            case not ["slow" or "fail"]:
                throw new ArgumentException($"Unknown statement: {string.Join(' ', statement)}");
        }

        return null;
    }
}
