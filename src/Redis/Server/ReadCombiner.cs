using Failover.Redis.Execution;
using Failover.Redis.Routing;

namespace Failover.Redis.Server;

/// <summary>Forwards the point reads that different clients send in one turn of the event loop as one request per partition.</summary>
/// <remarks>Used on the event loop only. Other reads travel alone, because a slow one would delay the rest.</remarks>
/// <param name="atEndOfTurn">Runs an action after the turn's requests.</param>
internal sealed class ReadCombiner(
    Action<int, Command.Execute, Action<Bytes, Failure?>> submit,
    Action<Action> atEndOfTurn
)
{
    private const int MaxReads = 64;
    private const int MaxUnitBytes = 1024;

    private readonly Dictionary<int, List<Read>> _waiting = [];
    private readonly PackedBuffer _payload = new();

    private sealed record Read(Command.Execute Request, Action<Bytes, Failure?> Done);

    /// <returns>False unless the request is a single <c>GET</c> or <c>HGET</c>.</returns>
    public bool TryAdd(int partition, Command.Execute request, Action<Bytes, Failure?> done)
    {
        if (!request.IsReadOnly || !IsPointRead(request.Payload))
            return false;
        if (!_waiting.TryGetValue(partition, out var reads))
            reads = Open(partition);
        reads.Add(new Read(request, done));
        if (reads.Count == MaxReads)
            Send(partition);
        return true;
    }

    private static bool IsPointRead(Bytes payload)
    {
        var reader = new PackedReader(payload.Memory);
        if (payload.Length > MaxUnitBytes || CommandUnit.Read(ref reader).Kind != UnitKind.Command)
            return false;
        var (words, name) = (reader.ReadCount(), reader.ReadText());
        if (!name.Is("GET"u8) && !name.Is("HGET"u8))
            return false;
        while (--words > 0)
            reader.ReadText();
        return reader.IsAtEnd;
    }

    private List<Read> Open(int partition)
    {
        atEndOfTurn(() => Send(partition));
        return _waiting[partition] = [];
    }

    private void Send(int partition)
    {
        if (!_waiting.Remove(partition, out var reads))
            return;
        foreach (var read in reads)
            _payload.Add(read.Request.Payload.Span);
        submit(partition, new Command.Execute(_payload.Take(), IsReadOnly: true), (replies, failure) =>
            Distribute(partition, reads, replies.Memory, failure)
        );
    }

    /// <summary>The primary stops after a large reply. The remaining reads are then sent alone, so that none starves.</summary>
    private void Distribute(int partition, List<Read> reads, ReadOnlyMemory<byte> replies, Failure? failure)
    {
        foreach (var (request, done) in reads)
        {
            if (failure is not null)
            {
                done(default, failure);
            }
            else if (replies.IsEmpty)
            {
                submit(partition, request, done);
            }
            else
            {
                var own = replies;
                CommandUnitReply.Take(ref replies);
                done(new Bytes(own[..^replies.Length]), null);
            }
        }
    }
}
