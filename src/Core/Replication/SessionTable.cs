using Failover.Core.Store;

namespace Failover.Core.Replication;

/// <summary>
/// The results kept for client retries. Applying entries in log order gives every replica the same table, except that each may
/// <see cref="Trim"/> its own.
/// </summary>
/// <remarks>
/// An evicted request is never executed again. An executed request's entry follows its <see cref="SessionStamp.Since"/>, and every
/// evicted session was last used at or before <see cref="EvictedUpTo"/>. So a request from before that position may have been evicted and
/// is refused, and a later one is new.
/// </remarks>
internal sealed class SessionTable
{
    /// <summary>Beyond this the oldest replies are dropped, and their retries learn only that they may have been executed.</summary>
    private const int MaxReplyBytes = 8 << 20;

    /// <summary>The memory overhead of a session and of a result, including the spare capacity of their collections.</summary>
    private const int SessionBytes = 400;
    private const int AnswerBytes = 96;

    /// <summary>The most recent sessions and their newest results are exempt from the limit: their requests are in flight.</summary>
    private const int MinSessions = 8;
    private const int MinAnswers = 256;

    private readonly int _capacity;
    private readonly Dictionary<Bytes, Session> _sessions = [];

    /// <summary>The clients, the least recently used one first.</summary>
    private readonly LinkedList<Bytes> _byLastUse = [];

    private long _replyBytes;
    private long _overhead;

    /// <summary>The last use of the newest session that <see cref="Trim"/> has evicted.</summary>
    private Position _trimmed;

    /// <summary>The newest request's reply, while further entries may extend it.</summary>
    private readonly PackedBuffer _openReply = new(maxRetainedBytes: 4096);
    private long? _openRequest;

    public SessionTable(int capacity, ImmutableArray<SessionRecord> recovered)
    {
        _capacity = capacity;
        foreach (var record in recovered.OrderBy(r => r.LastUsed))
        {
            if (EvictedSessions.IsMarker(record))
            {
                _trimmed = record.LastUsed;
                continue;
            }

            var session = new Session(_byLastUse.AddLast(record.Client))
            {
                CompletedBelow = record.CompletedBelow,
                LastUsed = record.LastUsed,
                Floor = record.Floor,
            };
            foreach (var answer in record.Answers)
                Store(session, answer);
            Add(session);
        }
    }

    private sealed class Session(LinkedListNode<Bytes> place)
    {
        public LinkedListNode<Bytes> Place => place;
        public long CompletedBelow;
        public Position LastUsed;

        /// <summary>Requests from before this position may have been executed in an evicted session.</summary>
        public Position Floor;

        /// <summary>Results are few, and nearly always added at the end and removed from the front. A tree would allocate for each.</summary>
        public readonly SortedList<long, SessionAnswer> Answers = [];
    }

    /// <summary>Approximate memory use.</summary>
    public long Size => _overhead + _replyBytes + _openReply.Length;

    /// <summary>Applies an entry. If its request was already executed, only returns the original result.</summary>
    /// <returns>The entry's result. It may be null for an entry that continues a request.</returns>
    public CommandResult? Apply(in LogEntry entry, ReplicatedMap map)
    {
        if (_openRequest is null || EntryCodec.ReadContinuation(entry) is not { } next || next.Request != _openRequest)
            return DecodeAndApply(entry, map);
        _openReply.Add(next.Reply.Span);
        map.ApplyExecuted(next.Time, next.Changes, entry.Position.Version);
        return null;
    }

    private CommandResult DecodeAndApply(in LogEntry entry, ReplicatedMap map)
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

    /// <summary>The original result of an executed request, or a refusal if it may have been executed; null for a new request.</summary>
    /// <param name="fingerprint">The fingerprint of the request's command.</param>
    public CommandResult? Find(SessionStamp stamp, uint fingerprint)
    {
        CloseReply();
        if (!_sessions.TryGetValue(stamp.Client, out var session))
            return MayBeForgotten(stamp, EvictedUpTo) ? CommandResult.SessionExpired.Instance : null;
        if (session.Answers.TryGetValue(stamp.Request, out var answer))
            // Data written by the first release has no fingerprints.
            return answer.Fingerprint == 0 || answer.Fingerprint == fingerprint
                ? answer.Result
                : CommandResult.RequestReused.Instance;
        return stamp.Request < session.CompletedBelow || MayBeForgotten(stamp, session.Floor)
            ? CommandResult.SessionExpired.Instance
            : null;
    }

    /// <summary>Whether <see cref="Find"/> has a result. This needs no fingerprint, which takes a pass over the whole request.</summary>
    public bool MayHaveExecuted(SessionStamp stamp) => Find(stamp, fingerprint: 0) is not null;

    /// <summary>Stores the result of the request that the entry at <paramref name="position"/> executed.</summary>
    public void Record(SessionStamp stamp, uint fingerprint, CommandResult result, Position position)
    {
        CloseReply();
        var session = Use(stamp.Client, position);
        Store(session, new SessionAnswer(stamp.Request, fingerprint, result));
        Complete(session, stamp.CompletedBelow);
    }

    /// <summary>Evicts what retries are least likely to need, until a quarter of the limit is free.</summary>
    /// <remarks>Only for a log of effects, where the primary alone deduplicates. Eviction refuses a retry, and never repeats it.</remarks>
    public void Trim(long maxBytes)
    {
        if (Size <= maxBytes)
            return;
        CloseReply();
        var target = maxBytes / 4 * 3;
        foreach (var client in _byLastUse.SkipLast(MinSessions).TakeWhile(_ => Size > target))
            KeepNewest(_sessions[client], 1);
        DropReplies(least: 1024, maxReplyBytes: target - _overhead);
        while (Size > target && _sessions.Count > MinSessions)
        {
            _trimmed = _sessions[_byLastUse.First!.Value].LastUsed;
            DropLeastRecent();
        }

        foreach (var client in _byLastUse.TakeWhile(_ => Size > target))
            KeepNewest(_sessions[client], MinAnswers);
        if (_sessions.Capacity > 4 * _sessions.Count)
            _sessions.TrimExcess();
    }

    public ImmutableArray<SessionRecord> Snapshot()
    {
        CloseReply();
        return
        [
            .. _sessions.Count < _capacity && _trimmed != Position.Zero
                ? [EvictedSessions.Marker(_trimmed)]
                : ImmutableArray<SessionRecord>.Empty,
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

    /// <summary>No evicted session was used after this position. A full table evicts only sessions older than those it has.</summary>
    private Position EvictedUpTo =>
        _sessions.Count < _capacity ? _trimmed : _sessions[_byLastUse.First!.Value].LastUsed;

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
            var floor = EvictedUpTo;
            if (_sessions.Count >= _capacity)
                DropLeastRecent();
            // Copy the ID: it is a slice that would keep the entry's buffer alive.
            client = new Bytes(client.Span.ToArray());
            session = new Session(_byLastUse.AddLast(client)) { Floor = floor };
            Add(session);
        }

        session.LastUsed = position;
        return session;
    }

    private static int SizeOf(SessionAnswer answer) => (answer.Result as CommandResult.Reply)?.Bytes.Length ?? 0;

    private void Store(Session session, SessionAnswer answer)
    {
        _overhead -= (long)session.Answers.Count * AnswerBytes;
        session.Answers[answer.Request] = answer;
        _overhead += (long)session.Answers.Count * AnswerBytes;
        _replyBytes += SizeOf(answer);
    }

    private void Add(Session session)
    {
        _sessions.Add(session.Place.Value, session);
        _overhead += SessionBytes + session.Place.Value.Length;
    }

    private void Complete(Session session, long below)
    {
        if (below <= session.CompletedBelow)
            return;
        session.CompletedBelow = below;
        while (session.Answers.Count > 0 && session.Answers.GetKeyAtIndex(0) < below)
        {
            (_replyBytes, _overhead) = (
                _replyBytes - SizeOf(session.Answers.GetValueAtIndex(0)),
                _overhead - AnswerBytes
            );
            session.Answers.RemoveAt(0);
        }
    }

    private void KeepNewest(Session session, int answers)
    {
        var all = session.Answers;
        if (all.Count <= answers)
            return;

        // Removing them one by one from the front would take quadratic time.
        var kept = all.Values.Skip(all.Count - answers).ToArray();
        DropAnswers(session);
        session.CompletedBelow = Math.Max(session.CompletedBelow, kept[0].Request);
        all.Capacity = answers;
        foreach (var answer in kept)
            Store(session, answer);
    }

    private void DropAnswers(Session session)
    {
        _replyBytes -= session.Answers.Values.Sum(answer => (long)SizeOf(answer));
        _overhead -= (long)session.Answers.Count * AnswerBytes;
        session.Answers.Clear();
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
        DropReplies(least: 1024, MaxReplyBytes / 4 * 3);
        DropReplies(least: 1, MaxReplyBytes / 4 * 3);
    }

    private void DropReplies(int least, long maxReplyBytes)
    {
        foreach (var session in _byLastUse.Select(client => _sessions[client]))
        {
            for (var i = 0; i < session.Answers.Count && _replyBytes > maxReplyBytes; i++)
            {
                if (SizeOf(session.Answers.GetValueAtIndex(i)) >= least)
                    Replace(session, i, CommandResult.SessionExpired.Instance);
            }
        }
    }

    private void DropLeastRecent()
    {
        var client = _byLastUse.First!.Value;
        DropAnswers(_sessions[client]);
        _overhead -= SessionBytes + client.Length;
        _sessions.Remove(client);
        _byLastUse.RemoveFirst();
    }
}
