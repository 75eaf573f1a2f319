using Failover.Core;
using Failover.Core.Replication;
using Failover.Core.Store;
using FsCheck;
using FsCheck.Fluent;
using static Failover.Messages.Tests.ArbitraryValues;

namespace Failover.Messages.Tests;

/// <summary>Generators of commands, log entries and messages between replicas.</summary>
internal static class ArbitraryReplication
{
    public static readonly Gen<SessionStamp> Stamp =
        from client in Text
        from request in Number
        from completed in Number
        from since in Maybe(AnyPosition)
        select new SessionStamp(client, request, completed, since);

    public static readonly Gen<Command> AnyCommand = Gen.OneOf<Command>(
        from key in Data
        from value in Data
        from version in Maybe(Number)
        from ttl in Duration
        select (Command)new Command.Put(key, value, version, ttl),
        from key in Text
        from version in Maybe(Number)
        select (Command)new Command.Delete(key, version),
        from key in Text
        from amount in Number
        select (Command)new Command.Add(key, amount),
        from entries in Many(Pair(Data, Data))
        select (Command)new Command.Update(entries),
        from expected in Many(Pair(Data, Number))
        from changes in Many(
            from key in Text
            from value in Maybe(Data)
            from ttl in Duration
            select new KeyChange(key, value, ttl)
        )
        select (Command)new Command.Transaction(expected, changes),
        Gen.Constant<Command>(Command.Barrier.Instance)
    );

    public static readonly Gen<CommandResult> AnyResult = Gen.OneOf<CommandResult>(
        Gen.Elements<CommandResult>(
            CommandResult.None.Instance,
            CommandResult.Deleted.Instance,
            CommandResult.NotFound.Instance,
            CommandResult.NotAdded.Instance,
            CommandResult.SessionExpired.Instance
        ),
        from version in Number
        from created in Bool
        select (CommandResult)new CommandResult.Stored(version, created),
        from version in Number
        from count in Gen.Choose(0, 1_000)
        select (CommandResult)new CommandResult.Updated(version, count),
        Number.Select(sum => (CommandResult)new CommandResult.Added(sum)),
        Number.Select(actual => (CommandResult)new CommandResult.VersionMismatch(actual))
    );

    private static readonly Gen<LogEntry> Entry =
        from at in AnyPosition
        from command in AnyCommand
        from stamp in MaybeNull(Stamp)
        select new LogEntry(at, command, stamp);

    public static readonly Gen<KeyValuePair<Bytes, StoredValue>> Stored = Pair(
        Data,
        from json in Data
        from version in Number
        from ttl in Duration
        select new StoredValue(json, version, ttl)
    );

    private static readonly Gen<SessionRecord> Session =
        from client in Text
        from completed in Number
        from used in AnyPosition
        from answers in Many(
            from request in Number
            from fingerprint in Gen.Choose(0, int.MaxValue)
            from result in AnyResult
            select new SessionAnswer(request, (uint)fingerprint, result)
        )
        from floor in AnyPosition
        select new SessionRecord(client, completed, used, answers, floor);

    public static readonly Gen<ReplicaMessage> ToReplica = Gen.OneOf<ReplicaMessage>(
        from epoch in AnyEpoch
        from previous in AnyPosition
        from entries in Many(Entry)
        from commit in Number
        from confirm in Bool
        from run in Maybe(Number.Select(n => new Incarnation(n)))
        select (ReplicaMessage)new ReplicaMessage.Replicate(epoch, previous, entries, commit, confirm) { For = run },
        from epoch in AnyEpoch
        from sender in AnyReplica
        from through in Number
        select (ReplicaMessage)new ReplicaMessage.Ack(epoch, sender, through) { Run = new(through / 2) },
        from epoch in AnyEpoch
        from sender in AnyReplica
        from epochs in Many(AnyEpochStart)
        from last in AnyPosition
        select (ReplicaMessage)new ReplicaMessage.Attach(epoch, sender, epochs, last) { Run = new(last.Sequence / 2) },
        from epoch in AnyEpoch
        from transferId in Number
        from length in Gen.Choose(0, 100)
        from offset in Gen.Choose(0, 100)
        from content in Data
        select (ReplicaMessage)new ReplicaMessage.Part(epoch, transferId, length, offset, content),
        from epoch in AnyEpoch
        from sender in AnyReplica
        from transferId in Number
        from held in Gen.Choose(0, 100)
        select (ReplicaMessage)new ReplicaMessage.PartTaken(epoch, sender, transferId, held),
        from epoch in AnyEpoch
        from previous in AnyPosition
        from at in AnyPosition
        from transferId in Number
        from rest in Data
        from commit in Number
        select (ReplicaMessage)new ReplicaMessage.Placed(epoch, previous, at, transferId, rest, commit),
        from epoch in AnyEpoch
        from sender in AnyReplica
        select (ReplicaMessage)new ReplicaMessage.Fenced(epoch, sender),
        from epoch in AnyEpoch
        from at in AnyPosition
        from index in Gen.Choose(0, 100)
        from final in Bool
        from entries in Many(Stored)
        from epochs in Many(AnyEpochStart)
        from sessions in Many(Session)
        select (ReplicaMessage)new ReplicaMessage.SnapshotPart(epoch, at, index, final, entries, epochs, sessions),
        from epoch in AnyEpoch
        from sender in AnyReplica
        from at in AnyPosition
        from index in Gen.Choose(0, 100)
        select (ReplicaMessage)new ReplicaMessage.SnapshotAck(epoch, sender, at, index)
    );
}
