using Failover.Core.Replication;
using Failover.Messages.Wire;
using Google.Protobuf;

namespace Failover.Messages;

internal static class ReplicaCodec
{
    private const int MaxSpareBytes = 256 * 1024;

    [ThreadStatic]
    private static byte[]? _spareRecords;

    /// <returns>Valid until this thread's next call.</returns>
    public static ReplicaEnvelopePb ToWire(ReplicaEnvelope envelope)
    {
        var wire = new ReplicaEnvelopePb
        {
            Partition = envelope.Partition.Value,
            From = envelope.From.Value,
            Epoch = envelope.Message.Epoch.Value,
        };
        switch (envelope.Message)
        {
            case ReplicaMessage.Replicate m:
                wire.Replicate = new()
                {
                    Previous = CommandCodec.ToWire(m.Previous),
                    Commit = m.Commit,
                    Confirm = m.Confirm,
                    Clock = m.Clock,
                    Records = Join(m.Entries),
                };
                if (m.For is { } run)
                    wire.Replicate.ForRun = run.Value;
                break;
            case ReplicaMessage.Ack m:
                wire.Ack = new()
                {
                    From = CommandCodec.ToWire(m.From),
                    Through = m.Through,
                    PlacedAt = m.PlacedAt,
                    PauseTicks = m.Pause.Ticks,
                    Run = m.Run.Value,
                };
                break;
            case ReplicaMessage.Attach m:
                wire.Attach = new()
                {
                    From = CommandCodec.ToWire(m.From),
                    Epochs = { CommandCodec.ToWire(m.Epochs) },
                    Last = CommandCodec.ToWire(m.Last),
                    // Release 0.4.0 requires these flags, and Delta in a Placed message.
                    TakesParts = true,
                    TakesSessionParts = true,
                    Run = m.Run.Value,
                };
                break;
            case ReplicaMessage.Fenced m:
                wire.Fenced = new() { From = CommandCodec.ToWire(m.From) };
                break;
            case ReplicaMessage.SnapshotPart m:
                wire.SnapshotPart = new()
                {
                    At = CommandCodec.ToWire(m.At),
                    Index = m.Index,
                    Final = m.Final,
                    Chunk = CommandCodec.Wrap(m.Chunk),
                    Entries = { m.Entries.Select(CommandCodec.ToWire) },
                    Epochs = { CommandCodec.ToWire(m.Epochs) },
                    Sessions = { m.Sessions.Select(CommandCodec.ToWire) },
                };
                break;
            case ReplicaMessage.SnapshotAck m:
                wire.SnapshotAck = new()
                {
                    From = CommandCodec.ToWire(m.From),
                    At = CommandCodec.ToWire(m.At),
                    Index = m.Index,
                };
                break;
            case ReplicaMessage.Part m:
                wire.Part = new()
                {
                    TransferId = m.TransferId,
                    Length = m.Length,
                    Offset = m.Offset,
                    Content = CommandCodec.Wrap(m.Content),
                };
                break;
            case ReplicaMessage.PartTaken m:
                wire.PartTaken = new()
                {
                    From = CommandCodec.ToWire(m.From),
                    TransferId = m.TransferId,
                    Held = m.Held,
                };
                break;
            case ReplicaMessage.Placed m:
                wire.Placed = new()
                {
                    Previous = CommandCodec.ToWire(m.Previous),
                    At = CommandCodec.ToWire(m.At),
                    TransferId = m.TransferId,
                    Rest = CommandCodec.Wrap(m.Rest),
                    Delta = true,
                    Commit = m.Commit,
                };
                break;
            default:
                throw new ArgumentException($"Unhandled message: {envelope.Message}", nameof(envelope));
        }

        return wire;
    }

    public static ReplicaEnvelope FromWire(ReplicaEnvelopePb wire)
    {
        var epoch = new Epoch(wire.Epoch);
        ReplicaMessage message = wire.MessageCase switch
        {
            ReplicaEnvelopePb.MessageOneofCase.Replicate => new ReplicaMessage.Replicate(
                epoch,
                CommandCodec.FromWire(wire.Replicate.Previous),
                // A 0.4.0 node sends Entries instead of Records until it has learned the protocol level.
                wire.Replicate.Records.IsEmpty
                    ? [.. wire.Replicate.Entries.Select(CommandCodec.FromWire)]
                    : EntryCodec.TakeAll(wire.Replicate.Records.Memory),
                wire.Replicate.Commit,
                wire.Replicate.Confirm
            )
            {
                Clock = wire.Replicate.Clock,
                For = wire.Replicate.HasForRun ? new Incarnation(wire.Replicate.ForRun) : null,
            },
            ReplicaEnvelopePb.MessageOneofCase.Ack => new ReplicaMessage.Ack(
                epoch,
                CommandCodec.FromWire(wire.Ack.From),
                wire.Ack.Through
            )
            {
                Run = new(wire.Ack.Run),
                PlacedAt = wire.Ack.PlacedAt,
                Pause = new(wire.Ack.PauseTicks),
            },
            ReplicaEnvelopePb.MessageOneofCase.Attach => new ReplicaMessage.Attach(
                epoch,
                CommandCodec.FromWire(wire.Attach.From),
                CommandCodec.FromWire(wire.Attach.Epochs),
                CommandCodec.FromWire(wire.Attach.Last)
            )
            {
                Run = new(wire.Attach.Run),
            },
            ReplicaEnvelopePb.MessageOneofCase.Fenced => new ReplicaMessage.Fenced(
                epoch,
                CommandCodec.FromWire(wire.Fenced.From)
            ),
            ReplicaEnvelopePb.MessageOneofCase.SnapshotPart => Part(epoch, wire.SnapshotPart),
            ReplicaEnvelopePb.MessageOneofCase.SnapshotAck => new ReplicaMessage.SnapshotAck(
                epoch,
                CommandCodec.FromWire(wire.SnapshotAck.From),
                CommandCodec.FromWire(wire.SnapshotAck.At),
                wire.SnapshotAck.Index
            ),
            ReplicaEnvelopePb.MessageOneofCase.Part => new ReplicaMessage.Part(
                epoch,
                wire.Part.TransferId,
                wire.Part.Length,
                wire.Part.Offset,
                CommandCodec.Unwrap(wire.Part.Content)
            ),
            ReplicaEnvelopePb.MessageOneofCase.PartTaken => new ReplicaMessage.PartTaken(
                epoch,
                CommandCodec.FromWire(wire.PartTaken.From),
                wire.PartTaken.TransferId,
                wire.PartTaken.Held
            ),
            ReplicaEnvelopePb.MessageOneofCase.Placed => new ReplicaMessage.Placed(
                epoch,
                CommandCodec.FromWire(wire.Placed.Previous),
                CommandCodec.FromWire(wire.Placed.At),
                wire.Placed.TransferId,
                CommandCodec.Unwrap(wire.Placed.Rest),
                wire.Placed.Commit
            ),
            _ => throw new ArgumentException("unknown replica message kind", nameof(wire)),
        };
        return new ReplicaEnvelope(new(wire.Partition), new(wire.From), message);
    }

    private static ByteString Join(ImmutableArray<LogEntry> entries)
    {
        var size = 0;
        foreach (var entry in entries)
            size += entry.Record.Length;
        var records = _spareRecords?.Length >= size ? _spareRecords : GC.AllocateUninitializedArray<byte>(size);
        if (size <= MaxSpareBytes)
            _spareRecords = records;
        var length = 0;
        foreach (var entry in entries)
        {
            entry.Record.Span.CopyTo(records.AsSpan(length));
            length += entry.Record.Length;
        }

        return UnsafeByteOperations.UnsafeWrap(records.AsMemory(0, length));
    }

    private static ReplicaMessage.SnapshotPart Part(Epoch epoch, SnapshotPartPb part) =>
        new(
            epoch,
            CommandCodec.FromWire(part.At),
            part.Index,
            part.Final,
            [.. part.Entries.Select(CommandCodec.FromWire)],
            CommandCodec.FromWire(part.Epochs),
            [.. part.Sessions.Select(CommandCodec.FromWire)]
        )
        {
            Chunk = CommandCodec.Unwrap(part.Chunk),
        };
}
