using Failover.Core.Store;

namespace Failover.Core.Replication;

/// <summary>
/// An entry of a partition's log, committed or not. The primary encodes it once: the same bytes go to its disk, to the followers and
/// their disks, and to the other site.
/// </summary>
/// <remarks>Entries are compared by their bytes.</remarks>
internal readonly struct LogEntry : IEquatable<LogEntry>
{
    internal const int Overhead = 32;

    public LogEntry(Position position, Command command, SessionStamp? session = null)
        : this(position, EntryWriter.Encode(position, command, session)) { }

    internal LogEntry(Position position, ReadOnlyMemory<byte> record) => (Position, Record) = (position, record);

    public Position Position { get; }

    /// <summary>The encoded entry; see <see cref="EntryCodec"/>.</summary>
    public ReadOnlyMemory<byte> Record { get; }

    public long Sequence => Position.Sequence;

    /// <summary>Approximate memory use, in bytes.</summary>
    public int Size => Record.Length + Overhead;

    /// <summary>Decoded on every access.</summary>
    public Command Command => Decode().Command;

    /// <inheritdoc cref="Command"/>
    public SessionStamp? Session => Decode().Session;

    public (Command Command, SessionStamp? Session) Decode() => EntryCodec.Decode(Record);

    public bool Equals(LogEntry other) => Record.Span.SequenceEqual(other.Record.Span);

    public override bool Equals(object? obj) => obj is LogEntry other && Equals(other);

    public override int GetHashCode() => Position.GetHashCode();

    public override string ToString() => $"{Position} {Command} {Session}";

    public static bool operator ==(LogEntry left, LogEntry right) => left.Equals(right);

    public static bool operator !=(LogEntry left, LogEntry right) => !left.Equals(right);
}

/// <summary>Identifies a client's request, so that retries are deduplicated (Raft dissertation, §6.3).</summary>
/// <param name="Client">The client's ID.</param>
/// <param name="Request">Increases with each request of the client. Retries reuse it.</param>
/// <param name="CompletedBelow">The client has received the replies to all lower requests, so they may be discarded.</param>
/// <param name="Since">
/// A position that one of the partition's logs had reached before the request was first sent. Retries reuse it. The request's entries
/// come after it, which distinguishes an evicted request from a new one. Null in entries that predate this field.
/// </param>
internal sealed record SessionStamp(Bytes Client, long Request, long CompletedBelow, Position? Since = null);

/// <summary>The first sequence of an epoch in a log.</summary>
internal readonly record struct EpochStart(Epoch Epoch, long First);
