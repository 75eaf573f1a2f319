using Failover.Core.Replication;
using Failover.Core.Store;
using Failover.Messages.Wire;
using Google.Protobuf;

namespace Failover.Messages;

/// <summary>Ids, positions, commands, results and log entries.</summary>
internal static class CommandCodec
{
    public static ReplicaIdPb ToWire(ReplicaId id) => new() { Node = id.Node.Value, Data = ToWire(id.Data.Value) };

    public static ReplicaId FromWire(ReplicaIdPb id) => new(new(id.Node), new(FromWire(id.Data)));

    public static ByteString ToWire(Guid guid) => ByteString.CopyFrom(guid.ToByteArray());

    public static Guid FromWire(ByteString bytes) => new(bytes.Span);

    public static ByteString Wrap(Bytes bytes) => UnsafeByteOperations.UnsafeWrap(bytes.Memory);

    public static Bytes Unwrap(ByteString bytes) => new(bytes.Memory);

    public static PositionPb ToWire(Position position) =>
        new() { Epoch = position.Epoch.Value, Sequence = position.Sequence };

    public static Position FromWire(PositionPb position) => new(new(position.Epoch), position.Sequence);

    public static IEnumerable<EpochStartPb> ToWire(ImmutableArray<EpochStart> epochs) =>
        epochs.Select(e => new EpochStartPb { Epoch = e.Epoch.Value, First = e.First });

    public static ImmutableArray<EpochStart> FromWire(IEnumerable<EpochStartPb> epochs) =>
        [.. epochs.Select(e => new EpochStart(new(e.Epoch), e.First))];

    public static CommandPb ToWire(Command command)
    {
        var (bytes, length) = EntryWriter.Draft(command);
        return new() { Packed = UnsafeByteOperations.UnsafeWrap(bytes.AsMemory(0, length)) };
    }

    private static Command Unpack(ByteString bytes)
    {
        var reader = new PackedReader(bytes.Memory);
        return EntryCodec.ReadCommand(ref reader);
    }

    /// <summary>Release 0.4.0 packs only the commands that have no message of their own.</summary>
    public static Command FromWire(CommandPb command) =>
        command.KindCase switch
        {
            CommandPb.KindOneofCase.Put => new Command.Put(
                Unwrap(command.Put.Key),
                Unwrap(command.Put.Value),
                command.Put.HasIfVersion ? command.Put.IfVersion : null,
                new TimeSpan(command.Put.Ttl)
            ),
            CommandPb.KindOneofCase.Delete => new Command.Delete(
                Unwrap(command.Delete.Key),
                command.Delete.HasIfVersion ? command.Delete.IfVersion : null
            ),
            CommandPb.KindOneofCase.Update => new Command.Update([
                .. command.Update.Entries.Select(e => KeyValuePair.Create(Unwrap(e.Key), Unwrap(e.Value))),
            ]),
            CommandPb.KindOneofCase.Transaction => new Command.Transaction(
                [.. command.Transaction.Expected.Select(e => KeyValuePair.Create(Unwrap(e.Key), e.Version))],
                [
                    .. command.Transaction.Changes.Select(e => new KeyChange(
                        Unwrap(e.Key),
                        e.HasValue ? Unwrap(e.Value) : default(Bytes?),
                        new TimeSpan(e.Ttl)
                    )),
                ]
            ),
            CommandPb.KindOneofCase.Add => new Command.Add(Unwrap(command.Add.Key), command.Add.Amount),
            CommandPb.KindOneofCase.Packed => Unpack(command.Packed),
            CommandPb.KindOneofCase.Barrier => Command.Barrier.Instance,
            _ => throw new ArgumentException("unknown command kind", nameof(command)),
        };

    public static ResultPb ToWire(CommandResult result) =>
        result switch
        {
            CommandResult.Reply reply => new() { Kind = ResultKindPb.ResultReply, Reply = Wrap(reply.Bytes) },
            CommandResult.None => new() { Kind = ResultKindPb.ResultNone },
            CommandResult.Stored stored => new()
            {
                Kind = ResultKindPb.ResultStored,
                Version = stored.Version,
                Created = stored.Created,
            },
            CommandResult.Updated updated => new()
            {
                Kind = ResultKindPb.ResultUpdated,
                Version = updated.Version,
                Count = updated.Count,
            },
            CommandResult.Added added => new() { Kind = ResultKindPb.ResultAdded, Sum = added.Sum },
            CommandResult.NotAdded => new() { Kind = ResultKindPb.ResultNotAdded },
            CommandResult.Deleted => new() { Kind = ResultKindPb.ResultDeleted },
            CommandResult.NotFound => new() { Kind = ResultKindPb.ResultNotFound },
            CommandResult.VersionMismatch mismatch => new()
            {
                Kind = ResultKindPb.ResultVersionMismatch,
                Version = mismatch.Actual,
            },
            CommandResult.SessionExpired => new() { Kind = ResultKindPb.ResultSessionExpired },
            CommandResult.RequestReused => new() { Kind = ResultKindPb.ResultRequestReused },
            _ => throw new ArgumentException($"Unhandled result: {result}", nameof(result)),
        };

    public static CommandResult FromWire(ResultPb result) =>
        result.Kind switch
        {
            ResultKindPb.ResultReply => new CommandResult.Reply(Unwrap(result.Reply)),
            ResultKindPb.ResultNone => CommandResult.None.Instance,
            ResultKindPb.ResultStored => new CommandResult.Stored(result.Version, result.Created),
            ResultKindPb.ResultUpdated => new CommandResult.Updated(result.Version, result.Count),
            ResultKindPb.ResultAdded => new CommandResult.Added(result.Sum),
            ResultKindPb.ResultNotAdded => CommandResult.NotAdded.Instance,
            ResultKindPb.ResultDeleted => CommandResult.Deleted.Instance,
            ResultKindPb.ResultNotFound => CommandResult.NotFound.Instance,
            ResultKindPb.ResultVersionMismatch => new CommandResult.VersionMismatch(result.Version),
            ResultKindPb.ResultSessionExpired => CommandResult.SessionExpired.Instance,
            ResultKindPb.ResultRequestReused => CommandResult.RequestReused.Instance,
            _ => throw new ArgumentException("unknown result kind", nameof(result)),
        };

    public static SessionStampPb? ToWire(SessionStamp? stamp) =>
        stamp is null
            ? null
            : new()
            {
                Client = Wrap(stamp.Client),
                Request = stamp.Request,
                CompletedBelow = stamp.CompletedBelow,
                Since = stamp.Since is { } since ? ToWire(since) : null,
            };

    public static SessionStamp? FromWire(SessionStampPb? stamp) =>
        stamp is null
            ? null
            : new(
                Unwrap(stamp.Client),
                stamp.Request,
                stamp.CompletedBelow,
                stamp.Since is { } since ? FromWire(since) : null
            );

    public static LogEntry FromWire(LogEntryPb entry) =>
        new(new(new(entry.Epoch), entry.Sequence), FromWire(entry.Command), FromWire(entry.Session));

    public static StoredEntryPb ToWire(KeyValuePair<Bytes, StoredValue> entry) =>
        new()
        {
            Key = Wrap(entry.Key),
            Json = Wrap(entry.Value.Json),
            Version = entry.Value.Version,
            Ttl = entry.Value.Ttl.Ticks,
        };

    public static KeyValuePair<Bytes, StoredValue> FromWire(StoredEntryPb entry) =>
        KeyValuePair.Create(Unwrap(entry.Key), ValueFromWire(entry));

    public static StoredValue ValueFromWire(StoredEntryPb entry) =>
        new(Unwrap(entry.Json), entry.Version, new TimeSpan(entry.Ttl));

    public static SessionRecordPb ToWire(SessionRecord session) =>
        new()
        {
            Client = Wrap(session.Client),
            CompletedBelow = session.CompletedBelow,
            LastUsed = session.LastUsed.Sequence,
            LastUsedEpoch = session.LastUsed.Epoch.Value,
            FloorEpoch = session.Floor.Epoch.Value,
            FloorSequence = session.Floor.Sequence,
            Answers =
            {
                session.Answers.Select(a => new SessionAnswerPb
                {
                    Request = a.Request,
                    Fingerprint = a.Fingerprint,
                    Result = ToWire(a.Result),
                }),
            },
        };

    public static SessionRecord FromWire(SessionRecordPb session) =>
        new(
            Unwrap(session.Client),
            session.CompletedBelow,
            new(new(session.LastUsedEpoch), session.LastUsed),
            [.. session.Answers.Select(a => new SessionAnswer(a.Request, a.Fingerprint, FromWire(a.Result)))],
            new(new(session.FloorEpoch), session.FloorSequence)
        );
}
