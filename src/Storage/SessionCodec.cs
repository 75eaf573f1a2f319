using Failover.Core.Replication;
using Failover.Core.Store;

namespace Failover.Storage;

/// <summary>The client sessions at the end of a snapshot.</summary>
internal static class SessionCodec
{
    /// <param name="flush">Called after each session.</param>
    public static void Write(BinaryWriter writer, ImmutableArray<SessionRecord> sessions, Action flush)
    {
        var scratch = new PackedBuffer();
        sessions = EvictedSessions.Expand(sessions, ReplicaOptions.DefaultSessionCapacity);
        writer.Write(sessions.Length);
        foreach (var session in sessions)
        {
            writer.Write(session.Client);
            writer.Write7BitEncodedInt64(session.CompletedBelow);
            writer.Write(session.LastUsed);
            writer.Write(session.Answers.Length);
            foreach (var answer in session.Answers)
            {
                writer.Write7BitEncodedInt64(answer.Request);
                writer.Write(answer.Fingerprint);
                var bytes = scratch.GetSpan(ResultCodec.MaxSize(answer.Result));
                var result = new PackedWriter(bytes);
                ResultCodec.Write(ref result, answer.Result);
                writer.Write(bytes[..result.Length]);
            }
            writer.Write(session.Floor);
            flush();
        }
    }

    public static ImmutableArray<SessionRecord> Read(byte[] bytes)
    {
        using var reader = new BinaryReader(new MemoryStream(bytes));
        return
        [
            .. EvictedSessions.Collapse(
                reader.ReadList(r => new SessionRecord(
                    r.ReadText(),
                    r.Read7BitEncodedInt64(),
                    r.ReadPosition(),
                    [.. r.ReadList(ReadAnswer)],
                    r.ReadPosition()
                ))
            ),
        ];

        SessionAnswer ReadAnswer(BinaryReader from)
        {
            var (request, fingerprint) = (from.Read7BitEncodedInt64(), from.ReadUInt32());
            var rest = new PackedReader(bytes.AsMemory((int)from.BaseStream.Position));
            var result = ResultCodec.Read(ref rest);
            from.BaseStream.Position += rest.At;
            // A slice would keep all sessions of the file alive.
            if (result is CommandResult.Reply reply)
                result = new CommandResult.Reply(new Bytes(reply.Bytes.Span.ToArray()));
            return new SessionAnswer(request, fingerprint, result);
        }
    }
}
