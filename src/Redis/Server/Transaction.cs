using Failover.Redis.Commands;
using Failover.Redis.Execution;
using Failover.Redis.Scripting;

namespace Failover.Redis.Server;

/// <summary>A client's watched keys, and the commands that it has queued since <c>MULTI</c>.</summary>
internal sealed class Transaction
{
    private const int EntryOverhead = 100;

    private readonly Dictionary<Bytes, Bytes> _watched = [];
    private readonly PackedBuffer _commands = new(PackedBuffer.PerClient);

    public bool IsOpen { get; private set; }

    /// <summary>A command could not be queued, so none will be executed.</summary>
    public bool IsBroken { get; set; }
    public bool Writes { get; private set; }
    public long Bytes { get; private set; }

    /// <summary>The queued commands.</summary>
    public int Count { get; private set; }

    /// <summary>The partition of its first key.</summary>
    public int? Partition { get; private set; }

    /// <summary>The selected database after the commands so far.</summary>
    public int Database { get; private set; }

    /// <summary>Commands that the client's node executes after the commit, with their places in the reply.</summary>
    public List<(int Index, int Database, byte[][] Request)> Deferred { get; } = [];

    /// <summary>The place of its first script.</summary>
    public int? FirstScript { get; private set; }

    /// <summary>That keeps a <c>PUBLISH</c> in order with the scripts' messages, but it must not overtake a deferred command.</summary>
    private bool PublishesAtPrimary =>
        FirstScript is not null && !(Deferred is [.., var last] && last.Index > FirstScript);

    /// <summary>New scripts by digest, which are cached if it executes.</summary>
    public Dictionary<Bytes, Bytes> Scripts { get; } = [];

    public void Open(int database) => (IsOpen, Database) = (true, database);

    public void Watch(Bytes key, Bytes version, int partition)
    {
        Bytes += _watched.TryAdd(key, version) ? key.Length + EntryOverhead : 0;
        Partition ??= partition;
    }

    /// <param name="isDeferred">Whether the client's node executes it, after the commit.</param>
    public void Add(CommandSpec spec, ReadOnlySpan<Bytes> request, int? partition, bool isDeferred)
    {
        foreach (var word in request[1..])
            Bytes += word.Length + 8;
        Bytes += EntryOverhead;
        if (spec.Has(Traits.RunsScript))
            FirstScript ??= Count;
        if (spec.Name == "SCRIPT" && request[1].Is("LOAD"u8))
            AddScript(request[2]);
        if (isDeferred && (spec.Name != "PUBLISH" || !PublishesAtPrimary))
            Deferred.Add((Count, Database, Dispatcher.Copy(request)));
        else
            CommandUnit.WriteWords(_commands, request);
        if (
            spec.Name == "SELECT"
            && ArgumentParser.TryNumber(request[1].Span) is >= 0 and < Databases.Count and var database
        )
            Database = (int)database;
        Count++;
        Partition ??= partition;
        Writes |= spec.Has(Traits.Writes | Traits.RunsScript);
    }

    public void AddScript(Bytes source) => Scripts[ScriptEngine.Sha(source)] = new Bytes(source.Span.ToArray());

    public void WriteTo(PackedBuffer buffer, CommandUnit header)
    {
        header.WriteTo(
            buffer,
            _watched.Count == 0 ? [] : [.. _watched.SelectMany(watched => new[] { watched.Key, watched.Value })]
        );
        buffer.Add(_commands.Written.Span);
        CommandUnit.WriteWords(buffer, []);
    }

    public void Reset()
    {
        (IsOpen, IsBroken, Writes, Bytes, Partition, Count, FirstScript) = (false, false, false, 0, null, 0, null);
        _watched.Clear();
        _commands.Clear();
        Deferred.Clear();
        Scripts.Clear();
    }
}
