using Failover.Core.Store;
using Failover.Simulation.Execution;

namespace Failover.Simulation.Checks;

/// <summary>
/// The simplest thing that applies a log: no snapshots, every version of the map and every request ever carried out kept.
/// Which sessions a replica remembers it works out anew for each entry.
/// </summary>
internal sealed class Reference(int sessionCapacity)
{
    private readonly List<ModelMap> _maps = [new(ImmutableDictionary<string, ModelItem>.Empty, 0, 0)];

    /// <summary>Executed entries hold no commands, so the requests are taken from the clients.</summary>
    private readonly Dictionary<(Bytes Client, long Request), Command> _requests = [];
    private readonly Dictionary<(Bytes Client, long Request), (CommandResult Result, long Sequence)> _results = [];

    /// <summary>Every request that was ever carried out, and where.</summary>
    private readonly Dictionary<(Bytes Client, long Request), long> _carriedOut = [];
    private readonly HashSet<(Bytes Client, long Request)> _refused = [];
    private readonly Dictionary<Bytes, Session> _sessions = [];

    /// <summary>The request of the previous entry, which the next one may continue.</summary>
    private SessionStamp? _running;

    /// <param name="Since">The entry that began it.</param>
    /// <param name="Floor">Sessions that were last used before this may have been forgotten when it began.</param>
    private sealed record Session(long Since, Position Floor, long CompletedBelow, Position LastUsed);

    public void Submitted(SessionStamp stamp, Command command) => _requests[(stamp.Client, stamp.Request)] = command;

    public ModelMap At(long sequence) => _maps[(int)sequence];

    /// <summary>The result of a request when it was first carried out.</summary>
    public (CommandResult Result, long Sequence)? Find(SessionStamp stamp) =>
        _results.TryGetValue((stamp.Client, stamp.Request), out var found) ? found : null;

    /// <summary>Whether a copy of the request had to be refused.</summary>
    public bool IsRefused(SessionStamp stamp) => _refused.Contains((stamp.Client, stamp.Request)) || MustRefuse(stamp);

    public void Reset(IEnumerable<LogEntry> entries)
    {
        _maps.RemoveRange(1, _maps.Count - 1);
        _results.Clear();
        _carriedOut.Clear();
        _refused.Clear();
        _sessions.Clear();
        foreach (var entry in entries)
            Apply(entry);
    }

    public void Apply(LogEntry entry)
    {
        var (command, session) = entry.Decode();
        var map = _maps[^1].Fork((command as Command.Effects)?.Time ?? _maps[^1].Time, entry.Position.Version);
        _running = command is Command.Effects { Continues: not null } ? _running : session;
        if (command is Command.Effects executed)
        {
            if (_running is not null)
                Reproduce(entry.Position, executed, _running, map);
        }
        else if (session is not { } stamp)
        {
            map.Execute(command);
        }
        else if (MustRefuse(stamp))
        {
            _refused.Add((stamp.Client, stamp.Request));
            _results.TryAdd((stamp.Client, stamp.Request), (CommandResult.SessionExpired.Instance, entry.Sequence));
        }
        else if (!IsAnswered(stamp))
        {
            Use(stamp, entry.Position);
            _results.TryAdd((stamp.Client, stamp.Request), (map.Execute(command), entry.Sequence));
        }

        _maps.Add(map);
    }

    /// <summary>Executes the part of the request that the entry has replies for, and compares them.</summary>
    private void Reproduce(Position at, Command.Effects entry, SessionStamp stamp, ModelMap map)
    {
        var (id, result) = ((stamp.Client, stamp.Request), entry.Result);
        if (entry.Continues is null)
            Use(stamp, at);

        if (_requests[id] is Command.Execute pipeline)
        {
            var (earlier, replies) = (
                entry.Continues is null ? [] : Script.Replies(_results[id].Result),
                Script.Replies(result)
            );
            var scripts = Script.Of(pipeline);
            foreach (var (i, reply) in replies.Index())
            {
                if (map.Changed.Count > 0 || !map.Reproduces(scripts[earlier.Length + i], reply))
                    throw new Violation(
                        "execution follows the model",
                        $"{at}: {scripts[earlier.Length + i]} gave {reply}"
                    );
            }

            result = new CommandResult.Reply(string.Join('\n', [.. earlier, .. replies, ""]));
        }
        else if (map.Execute(_requests[id]) != result)
        {
            throw new Violation("execution follows the model", $"{at}: {_requests[id]} gave {result}");
        }

        _results[id] = (result, at.Sequence);
    }

    private bool MustRefuse(SessionStamp stamp) =>
        Remembered(stamp.Client) is { } session
            ? stamp.Request < session.CompletedBelow || (stamp.Since < session.Floor && !IsAnswered(stamp))
            : stamp.Since < OldestRemembered;

    /// <summary>Whether the session that is remembered now holds its answer.</summary>
    private bool IsAnswered(SessionStamp stamp) =>
        Remembered(stamp.Client) is { } session
        && _carriedOut.TryGetValue((stamp.Client, stamp.Request), out var at)
        && at >= session.Since;

    private void Use(SessionStamp stamp, Position at)
    {
        if (!_carriedOut.TryAdd((stamp.Client, stamp.Request), at.Sequence))
            throw new Violation("exactly once", $"request {stamp.Request} of {stamp.Client} is executed again");

        var session = Remembered(stamp.Client) ?? new Session(at.Sequence, OldestRemembered, 0, at);
        var below = Math.Max(session.CompletedBelow, stamp.CompletedBelow);
        _sessions[stamp.Client] = session with { CompletedBelow = below, LastUsed = at };
    }

    /// <summary>Those that were used last are remembered.</summary>
    private Session? Remembered(Bytes client) =>
        _sessions.TryGetValue(client, out var session)
        && _sessions.Values.Count(s => s.LastUsed > session.LastUsed) < sessionCapacity
            ? session
            : null;

    /// <summary>When the oldest session that is remembered was last used; zero while nobody had to be forgotten.</summary>
    private Position OldestRemembered =>
        _sessions.Count < sessionCapacity
            ? Position.Zero
            : _sessions.Values.Select(s => s.LastUsed).OrderDescending().ElementAt(sessionCapacity - 1);
}
