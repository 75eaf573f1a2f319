using System.Diagnostics;

namespace Failover.Core.Store;

/// <summary>A <see cref="CommandResult"/> in log entries and snapshots. Kinds below 10 are encoded as in format 3.</summary>
internal static class ResultCodec
{
    public const byte Reply = 10;

    public static int MaxSize(CommandResult result) => 16 + ((result as CommandResult.Reply)?.Bytes.Length ?? 0);

    public static void Write(ref PackedWriter writer, CommandResult result)
    {
        if (result is CommandResult.Reply reply)
        {
            writer.Write(Reply);
            writer.Write(reply.Bytes);
            return;
        }

        var (kind, number, count) = result switch
        {
            CommandResult.None => (0, 0L, 0),
            CommandResult.Stored stored => (1, stored.Version, stored.Created ? 1 : 0),
            CommandResult.Updated updated => (2, updated.Version, updated.Count),
            CommandResult.Deleted => (3, 0, 0),
            CommandResult.NotFound => (4, 0, 0),
            CommandResult.VersionMismatch mismatch => (5, mismatch.Actual, 0),
            CommandResult.SessionExpired => (6, 0, 0),
            CommandResult.RequestReused => (7, 0, 0),
            CommandResult.Added added => (8, added.Sum, 0),
            CommandResult.NotAdded => (9, 0, 0),
            _ => throw new UnreachableException($"Unhandled result: {result}"),
        };
        writer.Write((byte)kind);
        writer.Write(number);
        writer.Write((long)(uint)count);
    }

    /// <summary>Validates a result as <see cref="Read"/> does, without allocating a reply.</summary>
    public static void Skip(ref PackedReader reader)
    {
        var kind = reader.ReadByte();
        if (kind == Reply)
            reader.ReadText();
        else
            ReadNumeric(kind, ref reader);
    }

    /// <returns>A reply refers to the reader's memory.</returns>
    public static CommandResult Read(ref PackedReader reader)
    {
        var kind = reader.ReadByte();
        return kind == Reply ? new CommandResult.Reply(reader.ReadText()) : ReadNumeric(kind, ref reader);
    }

    private static CommandResult ReadNumeric(byte kind, ref PackedReader reader)
    {
        var (number, count) = (reader.ReadNumber(), (int)reader.ReadNumber());
        return kind switch
        {
            0 => CommandResult.None.Instance,
            1 => new CommandResult.Stored(number, count == 1),
            2 => new CommandResult.Updated(number, count),
            3 => CommandResult.Deleted.Instance,
            4 => CommandResult.NotFound.Instance,
            5 => new CommandResult.VersionMismatch(number),
            6 => CommandResult.SessionExpired.Instance,
            7 => CommandResult.RequestReused.Instance,
            8 => new CommandResult.Added(number),
            9 => CommandResult.NotAdded.Instance,
            _ => throw new InvalidDataException($"unknown result kind ({kind})"),
        };
    }
}
