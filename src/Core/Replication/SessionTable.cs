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
    /// <summary>Beyond this the oldest replies are dropped, and their retries learn only that they may have been executed.</summary>
    private const int MaxReplyBytes = 8 << 20;

    private readonly int _capacity;
    private readonly Dictionary<Bytes, Session> _sessions = [];

    /// <summary>The clients, the least recently used one first.</summary>
    private readonly LinkedList<Bytes> _byLastUse = [];

    private long _replyBytes;

    /// <summary>The newest request's reply, while further entries may extend it.</summary>
    private readonly PackedBuffer _openReply = new();
    private long? _openRequest;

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
                Store(session, answer);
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
        if (command is Command.Effects executed)
        {
            // The primary has deduplicated it already.
            if (session is not null)
                Record(
                    session,
                    executed.RequestFingerprint,
                    executed.Result is CommandResult.Reply reply
                        ? new CommandResult.Reply(new Bytes(reply.Bytes.Span.ToArray()))
                        : executed.Result,
                    entry.Position
                );
            else if (executed.Continues is { } request && !Mutant.ForgetContinuation)
                Continue(request, executed.Result);
            if (_replyBytes > MaxReplyBytes)
                DropOldestReplies();
            return map.Apply(command, entry.Position.Version);
        }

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
        CloseReply();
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
        CloseReply();
        var session = Use(stamp.Client, position);
        Store(session, new SessionAnswer(stamp.Request, fingerprint, result));
        if (stamp.CompletedBelow <= session.CompletedBelow)
            return;
        session.CompletedBelow = stamp.CompletedBelow;
        while (session.Answers.Count > 0 && session.Answers.GetKeyAtIndex(0) < session.CompletedBelow)
        {
            _replyBytes -= SizeOf(session.Answers.GetValueAtIndex(0));
            session.Answers.RemoveAt(0);
        }
    }

    public ImmutableArray<SessionRecord> Snapshot()
    {
        CloseReply();
        return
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
    }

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

    private static int SizeOf(SessionAnswer answer) => (answer.Result as CommandResult.Reply)?.Bytes.Length ?? 0;

    private void Store(Session session, SessionAnswer answer)
    {
        session.Answers[answer.Request] = answer;
        _replyBytes += SizeOf(answer);
    }

    private void Replace(Session session, int index, CommandResult result)
    {
        var before = session.Answers.GetValueAtIndex(index);
        var after = before with { Result = result };
        session.Answers.SetValueAtIndex(index, after);
        _replyBytes += SizeOf(after) - SizeOf(before);
    }

    /// <summary>A request's entries are consecutive, so its session is the most recently used one.</summary>
    private void Continue(long request, CommandResult more)
    {
        if (_openRequest is null)
        {
            if (Newest.Answers.GetValueOrDefault(request).Result is not CommandResult.Reply start)
                return;
            _openReply.Add(start.Bytes.Span);
            _openRequest = request;
        }

        if (more is CommandResult.Reply reply)
            _openReply.Add(reply.Bytes.Span);
        else
            CloseReply(more);
    }

    private Session Newest => _sessions[_byLastUse.Last!.Value];

    private void CloseReply(CommandResult? instead = null)
    {
        if (_openRequest is not { } request)
            return;
        var (session, reply) = (Newest, new CommandResult.Reply(_openReply.Take()));
        Replace(session, session.Answers.IndexOfKey(request), instead ?? reply);
        _openRequest = null;
    }

    private void DropOldestReplies()
    {
        CloseReply();
        // Large ones first, so that a few bulk requests do not cost all other clients their retries.
        foreach (var least in (int[])[1024, 1])
        {
            foreach (var session in _byLastUse.Select(client => _sessions[client]))
            {
                for (var i = 0; i < session.Answers.Count && _replyBytes > MaxReplyBytes / 4 * 3; i++)
                {
                    if (SizeOf(session.Answers.GetValueAtIndex(i)) >= least)
                        Replace(session, i, CommandResult.SessionExpired.Instance);
                }
            }
        }
    }

    private void DropLeastRecent()
    {
        _replyBytes -= _sessions[_byLastUse.First!.Value].Answers.Values.Sum(SizeOf);
        _sessions.Remove(_byLastUse.First!.Value);
        _byLastUse.RemoveFirst();
    }
}
