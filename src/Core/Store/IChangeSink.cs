namespace Failover.Core.Store;

internal enum ChangeKind
{
    Written,
    Deleted,
    Expired,
}

/// <summary>Receives a replica's committed changes in log order, on the replica's thread.</summary>
internal interface IChangeSink
{
    /// <summary>One entry may change a key several times; only the last state was ever visible.</summary>
    /// <param name="item">
    /// Borrowed, and valid only during the call. After a deletion it has the key and the entry's version, but no value.
    /// </param>
    void Changed(ChangeKind kind, in Item item);

    /// <summary>A large value is about to be edited. That happens in place if no <see cref="PinnedValue"/> is left of it.</summary>
    void Editing(in Value value) { }

    /// <summary>A keyspace notification. Both arguments are valid only during the call.</summary>
    void Notified(Bytes key, Bytes name) { }

    /// <summary>The current entry changes too many keys to report them.</summary>
    void Skipped() { }

    /// <summary>All changes of this entry have been reported.</summary>
    void Applied(Position entry);

    /// <summary>A snapshot has replaced the map.</summary>
    void Reset(Position at);
}
