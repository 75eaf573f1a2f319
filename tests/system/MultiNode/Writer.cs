using System.Collections.Concurrent;
using Akka.Actor;
using Akka.TestKit;

namespace Failover.MultiNode;

/// <summary>A client of one node that writes one key after the other until it is told to stop.</summary>
internal sealed class Writer
{
    private readonly Formation _formation;
    private readonly string _via;
    private readonly ConcurrentDictionary<string, string> _acknowledged = new();
    private readonly TestProbe _progress;
    private readonly Task _work;
    private volatile bool _stopped;

    /// <param name="progress">Receives the number of acknowledged writes after each one, and the exception if one fails.</param>
    public Writer(Formation formation, string via, TestProbe progress)
    {
        (_formation, _via, _progress) = (formation, via, progress);
        _work = Task.Run(Work);
    }

    /// <summary>The node it is a client of.</summary>
    public string Via => _via;

    /// <summary>The writes that the formation promised to keep.</summary>
    public IReadOnlyDictionary<string, string> Acknowledged => _acknowledged;

    /// <summary>Expects this many more acknowledged writes than now.</summary>
    public async Task ExpectWrites(int more)
    {
        var goal = _acknowledged.Count + more;
        var last = await _progress.FishForMessageAsync(
            message => message is not int count || count >= goal,
            hint: $"{goal} writes through {_via}"
        );
        if (last is Exception)
            await _work;
    }

    /// <exception cref="InvalidOperationException">A write failed.</exception>
    public async Task<IReadOnlyDictionary<string, string>> Stop()
    {
        _stopped = true;
        await _work.ConfigureAwait(false);
        return _acknowledged;
    }

    private async Task Work()
    {
        try
        {
            for (var i = 0; !_stopped; i++)
            {
                var (key, value) = ($"{_via}-{i}", $"{i}");
                await _formation.Put(_via, key, value).ConfigureAwait(false);
                _acknowledged[key] = value;
                _progress.Ref.Tell(i + 1, ActorRefs.NoSender);
            }
        }
        catch (Exception failed)
        {
            _progress.Ref.Tell(failed, ActorRefs.NoSender);
            throw;
        }
    }
}
