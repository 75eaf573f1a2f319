using Akka.Actor;
using Failover.Core.Consensus;

namespace Failover.Node.Heartbeats;

/// <summary>Saves the acceptor state on a thread that is started in advance, because starting one needs file descriptors.</summary>
/// <remarks>While file descriptors are exhausted, a save is retried and only looks slow. Any other error is final.</remarks>
internal sealed class VoteWriter(AcceptorStore memory, IActorRef owner) : IDisposable
{
    private static readonly TimeSpan RetryEvery = TimeSpan.FromMilliseconds(20);

    private readonly Worker _worker = new("failover-votes");
    private volatile bool _isStopping;

    public void Save(AcceptorState votes) => Run(() => memory.Save(votes), failure => new VotesWritten(failure));

    public void Save(FormationId formation) =>
        Run(() => memory.Save(formation), failure => new FormationWritten(failure));

    /// <summary>Waits for the write in flight: afterwards the files may belong to the next process.</summary>
    public void Dispose()
    {
        _isStopping = true;
        _worker.Dispose();
    }

    private void Run(Action save, Func<Exception?, object> result) =>
        _worker.Run(() => Retry(save), failure => owner.Tell(result(failure), ActorRefs.NoSender));

    private void Retry(Action save)
    {
        while (true)
        {
            try
            {
                save();
                return;
            }
            catch (StorageException failed) when (failed.IsOutOfDescriptors && !_isStopping)
            {
                Thread.Sleep(RetryEvery);
            }
        }
    }

    public sealed record VotesWritten(Exception? Failure);

    public sealed record FormationWritten(Exception? Failure);
}
