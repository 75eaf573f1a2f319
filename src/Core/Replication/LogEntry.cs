using Failover.Core.Store;

namespace Failover.Core.Replication;

/// <summary>
/// One decided-to-be entry of a partition's log. It is encoded once, by the primary that makes it: the same bytes go to its disk, to
/// the followers, to their disks, and to another site.
/// </summary>
/// <remarks>Two are equal if their bytes are.</remarks>
internal readonly struct LogEntry : IEquatable<LogEntry>
{
    internal const int Overhead = 32;

    /// <param name="position">Where it stands.</param>
    /// <param name="command">Its command.</param>
    /// <param name="session">Whose request it carries out; null for what a primary does by itself.</param>
    public LogEntry(Position position, Command command, SessionStamp? session = null)
        : this(position, EntryWriter.Encode(position, command, session)) { }

    internal LogEntry(Position position, ReadOnlyMemory<byte> record) => (Position, Record) = (position, record);

    public Position Position { get; }

    /// <summary>As <see cref="EntryCodec"/> describes it.</summary>
    public ReadOnlyMemory<byte> Record { get; }

    public long Sequence => Position.Sequence;

    /// <summary>Bytes that it takes in memory, roughly.</summary>
    public int Size => Record.Length + Overhead;

    /// <summary>Decoded anew each time.</summary>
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

/// <summary>A client's mark on a request, by which a retry is recognised (Raft dissertation, §6.3).</summary>
/// <param name="Client">The client's own id.</param>
/// <param name="Request">Grows with each of the client's requests; the same on every retry of one.</param>
/// <param name="CompletedBelow">The client has its answers to all requests below this: they may be forgotten.</param>
/// <param name="Since">
/// A position that some log of the partition had reached before the request was sent for the first time; the same on
/// every retry. All that the request did stands behind it, which is how one that was forgotten is told from a new one.
/// Null in entries that were written before it was asked for.
/// </param>
internal sealed record SessionStamp(Bytes Client, long Request, long CompletedBelow, Position? Since = null);

/// <summary>From which sequence on a log's entries carry an epoch.</summary>
internal readonly record struct EpochStart(Epoch Epoch, long First);
