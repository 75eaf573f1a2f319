using Failover.Core.Consensus;
using Failover.Core.Detection;

namespace Failover.Core.Voting;

/// <summary>Tracks the acceptor's write in flight: what is durable meanwhile, which inputs wait, and how long it takes.</summary>
/// <remarks>Not thread-safe.</remarks>
internal sealed class AcceptorWrites(AcceptorState recovered)
{
    /// <summary>The file is replaced atomically, which syncs both the file and its directory.</summary>
    public const int SyncsPerWrite = 2;

    private readonly List<AcceptorInput> _held = [];
    private (AcceptorState State, Instant Since)? _inFlight;
    private (TimeSpan Took, Instant EndedAt)? _last;

    /// <summary>The state of the last completed write.</summary>
    public AcceptorState Durable { get; private set; } = recovered;

    public bool IsInFlight => _inFlight is not null;

    /// <summary>The time per sync of the write in flight or of a recent one, whichever is longer.</summary>
    public TimeSpan SyncTime(Instant now)
    {
        var recent = _last is var (took, endedAt) && now - endedAt < SyncTimes.ValidFor ? took : TimeSpan.Zero;
        return recent.AtLeast(now - _inFlight?.Since ?? TimeSpan.Zero) / SyncsPerWrite;
    }

    public void Begin(AcceptorState state, Instant now) => _inFlight = (state, now);

    public void Complete(Instant now)
    {
        if (_inFlight is not var (state, since))
            return;
        (Durable, _last, _inFlight) = (state, (now - since, now), null);
    }

    public void Fail()
    {
        _inFlight = null;
        _held.Clear();
    }

    public void Hold(AcceptorInput input) => _held.Add(input);

    /// <summary>
    /// Takes the oldest held input, except that the highest ballot overtakes other prepares. Those are then rejected without a write, so
    /// a backlog of any length costs one write. The network may reorder messages in the same way.
    /// </summary>
    /// <returns>Null while a write is in flight, or if nothing is held.</returns>
    public AcceptorInput? TakeHeld()
    {
        if (IsInFlight || _held is [])
            return null;
        var next = 0;
        for (var i = 1; i < _held.Count; i++)
        {
            if (BallotToPromise(_held[i]) > BallotToPromise(_held[next]))
                next = i;
        }

        var input = _held[next];
        _held.RemoveAt(next);
        return input;
    }

    private static Ballot? BallotToPromise(AcceptorInput input) =>
        input is AcceptorInput.Asked { Message: RegisterMessage.Prepare prepare } ? prepare.Ballot : null;
}
