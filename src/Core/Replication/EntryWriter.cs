using Failover.Core.Store;

namespace Failover.Core.Replication;

/// <summary>Encodes consecutive entries into shared arrays. An array stays alive as long as any of its entries.</summary>
internal sealed class EntryWriter
{
    /// <summary>These arrays often die in the old generation. Larger ones rarely fit its gaps, so the heap would grow instead.</summary>
    public const int MaxPieceBytes = 8 * 1024;

    private byte[] _piece = [];
    private int _filled;

    public int PieceBytes { get; set; } = MaxPieceBytes;

    public LogEntry Write(Position position, Command command, SessionStamp? session)
    {
        var space = Reserve(MaxSizeOf(command, session));
        return Complete(position, space, Encode(space, position, command, session));
    }

    /// <summary>Most entries of a pipeline are of this kind, which needs no objects for its command and result.</summary>
    public LogEntry Write(Position position, in Continuation continuation)
    {
        var space = Reserve(continuation.Changes.Length + continuation.Reply.Length + EntryCodec.MaxOverhead);
        var writer = new PackedWriter(space);
        EntryCodec.Write(ref writer, position, continuation);
        return Complete(position, space, writer.Length);
    }

    /// <summary>Encodes an entry into its own array.</summary>
    public static ReadOnlyMemory<byte> Encode(Position position, Command command, SessionStamp? session)
    {
        var record = new byte[MaxSizeOf(command, session)];
        return record.AsMemory(0, Encode(record, position, command, session));
    }

    /// <summary>Encodes only the command, without a position or a session.</summary>
    public static (byte[] Record, int Length) Draft(Command command)
    {
        var record = GC.AllocateUninitializedArray<byte>(MaxSizeOf(command, session: null));
        var writer = new PackedWriter(record);
        EntryCodec.Write(ref writer, command);
        return (record, writer.Length);
    }

    private ArraySegment<byte> Reserve(int bytes)
    {
        if (bytes > PieceBytes)
            return GC.AllocateUninitializedArray<byte>(bytes);
        if (_piece.Length - _filled < bytes)
            (_piece, _filled) = (GC.AllocateUninitializedArray<byte>(PieceBytes), 0);
        return new(_piece, _filled, bytes);
    }

    private LogEntry Complete(Position position, ArraySegment<byte> space, int length)
    {
        if (space.Array == _piece)
            _filled += length;
        return new LogEntry(position, new(space.Array, space.Offset, length));
    }

    private static int MaxSizeOf(Command command, SessionStamp? session) =>
        command.Size + EntryCodec.MaxOverhead + (session?.Client.Length ?? 0);

    private static int Encode(Span<byte> to, Position position, Command command, SessionStamp? session)
    {
        var writer = new PackedWriter(to);
        EntryCodec.Write(ref writer, position, command, session);
        return writer.Length;
    }
}
