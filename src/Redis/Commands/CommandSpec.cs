namespace Failover.Redis.Commands;

/// <summary>Executes a command at the primary. If it throws <see cref="ErrorReplyException"/>, its changes are rolled back.</summary>
/// <param name="args">Without the command's name.</param>
internal delegate Reply Handler(Context context, ReadOnlySpan<Bytes> args);

[Flags]
internal enum Traits
{
    None = 0,

    /// <summary>The key at <see cref="CommandSpec.KeyAt"/> routes it.</summary>
    Key = 1,
    Writes = 2,
    WritesKey = Key | Writes,

    /// <summary>All its arguments are keys, and each partition can answer for its own.</summary>
    Splits = 4,
    RunsScript = 8,
    NotInScripts = 16,

    /// <summary>In a transaction, the client's node executes it after the commit.</summary>
    AfterCommit = 32,

    /// <summary>It may wait for data, except in a transaction or a script.</summary>
    Blocks = 64,

    /// <summary>Consumers need it to empty a queue, so its bookkeeping may use the reserve of a full store.</summary>
    Drains = 128,

    /// <summary>It hands data to one client, so it is not executed for a client that has disconnected.</summary>
    Consumes = 256,

    /// <summary>It removes data or changes deadlines, so no memory limit refuses it.</summary>
    Frees = 512,
    Removes = WritesKey | Frees,
    Takes = Removes | Consumes,
}

/// <param name="Arity">The number of words, including the name; negative for a minimum.</param>
/// <param name="Handler">Null if only the client's node executes it.</param>
internal sealed record CommandSpec(string Name, int Arity, Traits Traits = Traits.AfterCommit, Handler? Handler = null)
{
    /// <summary>For <see cref="KeyAt"/>: the word after <c>STREAMS</c>.</summary>
    public const int AfterStreams = -1;

    /// <summary>The index of its first key in the request.</summary>
    public int KeyAt { get; init; } = 1;

    /// <summary>Arities, by name.</summary>
    public Dictionary<string, int>? Subcommands { get; init; }

    public bool Has(Traits any) => (Traits & any) != 0;

    /// <returns>Null if the request names no key.</returns>
    public Bytes? RoutingKeyIn(ReadOnlySpan<Bytes> request) =>
        Has(Traits.Key) ? KeyIn(request)
        : Has(Traits.RunsScript) && request.Length > 3 && !request[2].Is("0"u8) ? request[3]
        : default(Bytes?);

    /// <returns>The default if the request is malformed.</returns>
    public Bytes KeyIn(ReadOnlySpan<Bytes> request) =>
        (KeyAt == AfterStreams ? StreamOptionIn(request, "STREAMS"u8) + 1 : KeyAt) is var index
        && index < request.Length
            ? request[index]
            : default;

    /// <summary>Finds an option of <c>XREAD</c> or <c>XREADGROUP</c>. A group, a consumer or a key may have the same name.</summary>
    /// <returns>Its index, or -1.</returns>
    public static int StreamOptionIn(ReadOnlySpan<Bytes> request, ReadOnlySpan<byte> option)
    {
        for (var i = 1; i < request.Length; i += request[i].Is("GROUP"u8) ? 3 : 1)
        {
            if (request[i].Is(option))
                return i;
            if (request[i].Is("STREAMS"u8))
                break;
        }

        return -1;
    }
}
