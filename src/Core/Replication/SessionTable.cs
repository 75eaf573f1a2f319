using Failover.Core.Store;

namespace Failover.Core.Replication;

/// <summary>
/// The answers that clients may still ask for again. Replicated with the data: it changes only by applying entries,
/// in log order, so every replica's table is the same.
/// </summary>
/// <remarks>
/// A forgotten client's request is not carried out again. A request that was carried out stands behind its
/// <see cref="SessionStamp.Since"/>, and everything that was forgotten stands before the oldest session that is left: a
/// request from before that may be a forgotten one and is refused, one from after it cannot be.
/// </remarks>
internal sealed class SessionTable
{
    private readonly int _capacity;
    private readonly Dictionary<Bytes, Session> _sessions = [];

    /// <summary>The clients, the least recently used one first.</summary>
    private readonly LinkedList<Bytes> _byLastUse = [];

    public SessionTable(int capacity, ImmutableArray<SessionRecord> recovered)
    {
        _capacity = capacity;
        foreach (var record in recovered.OrderBy(r => r.LastUsed))
        {
            var session = new Session(_byLastUse.AddLast(record.Client))
            {
                CompletedBelow = record.CompletedBelow,
                LastUsed = record.LastUsed,
                Floor = record.Floor,
            };
            foreach (var answer in record.Answers)
                session.Answers.Add(answer.Request, answer);
            _sessions.Add(record.Client, session);
        }
    }

    private sealed class Session(LinkedListNode<Bytes> place)
    {
        public LinkedListNode<Bytes> Place => place;
        public long CompletedBelow;
        public Position LastUsed;

        /// <summary>Requests from before this may have been answered by a session that was dropped.</summary>
        public Position Floor;

        /// <summary>Few, and nearly always added at the end and dropped at the front: a tree would allocate for each.</summary>
        public readonly SortedList<long, SessionAnswer> Answers = [];
    }

    /// <summary>Carries an entry out, unless its request was carried out before: then it only gets the first answer again.</summary>
    public CommandResult Apply(LogEntry entry, ReplicatedMap map)
    {
        var (command, session) = entry.Decode();
        if (session is not { } stamp)
            return map.Apply(command, entry.Position.Version);
        var fingerprint = command.Fingerprint;
        if (Find(stamp, fingerprint) is { } first && !Mutant.ForgetSession)
            return first;
        var result = map.Apply(command, entry.Position.Version);
        Record(stamp, fingerprint, result, entry.Position);
        return result;
    }

    /// <summary>
    /// The first answer to a request that was carried out before, or its refusal if it may have been; null if it was not.
    /// </summary>
    /// <param name="fingerprint">Of the command that comes with the stamp.</param>
    public CommandResult? Find(SessionStamp stamp, uint fingerprint)
    {
        if (!_sessions.TryGetValue(stamp.Client, out var session))
            return MayBeForgotten(stamp, Forgotten) ? CommandResult.SessionExpired.Instance : null;
        if (session.Answers.TryGetValue(stamp.Request, out var answer))
            // Data of the first release does not say which command an answer belongs to.
            return answer.Fingerprint == 0 || answer.Fingerprint == fingerprint
                ? answer.Result
                : CommandResult.RequestReused.Instance;
        return stamp.Request < session.CompletedBelow || MayBeForgotten(stamp, session.Floor)
            ? CommandResult.SessionExpired.Instance
            : null;
    }

    /// <summary>Remembers the answer to a request that the entry at <paramref name="position"/> carried out.</summary>
    public void Record(SessionStamp stamp, uint fingerprint, CommandResult result, Position position)
    {
        var session = Use(stamp.Client, position);
        session.Answers[stamp.Request] = new SessionAnswer(stamp.Request, fingerprint, result);
        if (stamp.CompletedBelow <= session.CompletedBelow)
            return;
        session.CompletedBelow = stamp.CompletedBelow;
        while (session.Answers.Count > 0 && session.Answers.GetKeyAtIndex(0) < session.CompletedBelow)
            session.Answers.RemoveAt(0);
    }

    public ImmutableArray<SessionRecord> Snapshot() =>
        [
            .. _byLastUse.Select(client =>
            {
                var session = _sessions[client];
                return new SessionRecord(
                    client,
                    session.CompletedBelow,
                    session.LastUsed,
                    [.. session.Answers.Values],
                    session.Floor
                );
            }),
        ];

    /// <summary>All that was ever dropped was last used before this: it is older than the oldest one that is left.</summary>
    private Position Forgotten =>
        _sessions.Count < _capacity ? Position.Zero : _sessions[_byLastUse.First!.Value].LastUsed;

    private static bool MayBeForgotten(SessionStamp stamp, Position floor) =>
        stamp.Since < floor && !Mutant.ForgetEviction;

    private Session Use(Bytes client, Position position)
    {
        if (_sessions.TryGetValue(client, out var session))
        {
            _byLastUse.Remove(session.Place);
            _byLastUse.AddLast(session.Place);
        }
        else
        {
            var floor = Forgotten;
            if (_sessions.Count >= _capacity)
                DropLeastRecent();
            // An entry's is a part of something larger, which need not stay.
            client = new Bytes(client.Span.ToArray());
            session = new Session(_byLastUse.AddLast(client)) { Floor = floor };
            _sessions.Add(client, session);
        }

        session.LastUsed = position;
        return session;
    }

    private void DropLeastRecent()
    {
        _sessions.Remove(_byLastUse.First!.Value);
        _byLastUse.RemoveFirst();
    }
}
