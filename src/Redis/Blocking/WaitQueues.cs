namespace Failover.Redis.Blocking;

/// <summary>The blocked commands of one partition, in ticket order. Only the event loop uses it.</summary>
/// <remarks>
/// It takes nothing itself. Each client's node polls. When the change feed shows elements, the polls of as many waiters return, and
/// their nodes submit the commands again. Those are queued in ticket order, and execute in one batch or a few. So no element goes to
/// a client whose node is gone, and none of this state is replicated: after a failover the polls rebuild it.
/// </remarks>
internal sealed class WaitQueues(Func<Instant> clock)
{
    /// <summary>Shorter than the time after which a router repeats a request.</summary>
    public static readonly TimeSpan PollFor = TimeSpan.FromMilliseconds(750);

    /// <summary>A waiter that neither polls nor submits for this long stops holding up the others. It keeps its ticket.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<long, Waiter> _waiters = [];
    private readonly Dictionary<Bytes, Dictionary<Condition, Line>> _lines = [];
    private readonly HashSet<Bytes> _changed = [];

    /// <summary>The keys of waiters that have just executed. The committed map does not show yet what they took.</summary>
    private readonly HashSet<Bytes> _uncommitted = [];

    /// <summary>The commands whose turn has come, in order.</summary>
    private readonly Queue<Action> _ready = new();
    private bool _isSubmitting;

    /// <summary>The waiters for one condition.</summary>
    private sealed class Line : SortedSet<Waiter>
    {
        /// <summary>Those that have been called, and whose commands are not queued yet.</summary>
        public SortedSet<Waiter> Called => field ??= [];
    }

    private sealed class Waiter(Wait wait) : IComparable<Waiter>
    {
        public Wait Wait => wait;
        public Instant Deadline { get; set; }

        /// <summary>Answers its pending poll with whether it is called.</summary>
        public Action<bool>? Poll { get; set; }

        /// <summary>The line whose <see cref="Line.Called"/> contains it.</summary>
        public Line? CalledIn { get; set; }

        /// <summary>Queues its command, which has arrived before that of an earlier waiter.</summary>
        public Action? Submit { get; set; }

        /// <summary>Its command is queued at the replica.</summary>
        public bool IsSubmitted { get; set; }

        public int CompareTo(Waiter? other) => wait.Ticket.CompareTo(other?.Wait.Ticket ?? default);
    }

    public bool IsEmpty => _waiters.Count == 0;

    /// <summary>Whether something is left for a command after all earlier ones are served.</summary>
    public bool MayTake(Ticket ticket, in Condition condition, long portions) =>
        _lines.GetValueOrDefault(condition.Key)?.GetValueOrDefault(condition) is not { } line
        || portions > line.Count
        || line.TakeWhile(waiter => waiter.Wait.Ticket.CompareTo(ticket) < 0).Skip((int)portions - 1).FirstOrDefault()
            is null;

    /// <summary>A command has been executed.</summary>
    /// <param name="wait">Set if it must wait. It must own its memory.</param>
    public void Executed(Ticket ticket, Wait? wait)
    {
        Remove(ticket, _uncommitted);
        if (wait is not null)
            Add(wait, _uncommitted);
    }

    /// <param name="answer">Called once, from <see cref="Serve"/> or when the poll has lasted long enough.</param>
    public void Poll(Wait wait, Action<bool> answer)
    {
        var waiter = _waiters.GetValueOrDefault(wait.Ticket.Id) ?? Add(wait, _changed);
        (waiter.Poll, waiter.Deadline, waiter.IsSubmitted) = (answer, clock() + PollFor, false);

        // It was called between two polls.
        if (waiter.CalledIn is not null)
            Answer(waiter, isCalled: true);
        foreach (var condition in wait.Conditions)
            _changed.Add(condition.Key);
    }

    /// <summary>A waiter's command has arrived again.</summary>
    /// <param name="submit">Called from <see cref="Serve"/>, after the commands of all earlier waiters that were called with it.</param>
    public void SubmitInTurn(Ticket ticket, Action submit)
    {
        if (_waiters.GetValueOrDefault(ticket.Id) is not { CalledIn: { } line } waiter)
        {
            _ready.Enqueue(submit);
            return;
        }

        waiter.Submit += submit;
        Advance(line);
    }

    public void Leave(Ticket ticket) => Remove(ticket, _changed);

    public void Changed(Bytes key)
    {
        if (_lines.Count > 0 && _lines.ContainsKey(key) && !_changed.Contains(key))
            _changed.Add(new Bytes(key.Span.ToArray()));
    }

    /// <summary>A log entry has been applied.</summary>
    public void Committed()
    {
        if (_uncommitted.Count == 0)
            return;
        _changed.UnionWith(_uncommitted);
        _uncommitted.Clear();
    }

    /// <summary>Calls the waiters, and submits the commands, whose turn has come. Call it after any of the other methods.</summary>
    public void Serve(StoredMap committed)
    {
        if (_changed.Count > 0)
            CallWaiters(committed);

        // Submitting a command leads here again.
        if (_ready.Count == 0 || _isSubmitting)
            return;
        _isSubmitting = true;
        try
        {
            while (_ready.TryDequeue(out var submit))
                submit();
        }
        finally
        {
            _isSubmitting = false;
        }
    }

    /// <summary>Ends long polls, and drops waiters that stay away. Call it several times a second.</summary>
    public void Sweep()
    {
        var now = clock();
        foreach (var waiter in _waiters.Values.Where(waiter => waiter.Deadline <= now).ToArray())
        {
            if (waiter.Poll is not null)
                Answer(waiter, isCalled: false);
            else if (waiter.Submit is null && waiter.Deadline <= now)
                Leave(waiter.Wait.Ticket);
        }
    }

    private void CallWaiters(StoredMap committed)
    {
        var called = new List<Waiter>();
        foreach (var key in _changed)
        {
            foreach (var (condition, line) in _lines.GetValueOrDefault(key) ?? [])
            {
                var count = (int)Math.Min(condition.Serves(committed.ItemOf(key).Value), line.Count);
                foreach (var waiter in line.Take(count).Where(w => w is { CalledIn: null, IsSubmitted: false }))
                {
                    called.Add(waiter);
                    if (condition.IsExclusive)
                        (waiter.CalledIn = line).Called.Add(waiter);
                }
            }
        }

        _changed.Clear();
        foreach (var waiter in called)
            Answer(waiter, isCalled: true);
    }

    /// <summary>Releases the commands that no longer wait for an earlier one.</summary>
    private void Advance(Line line)
    {
        while (line.Called.Min is { Submit: { } submit } first)
        {
            line.Called.Remove(first);
            (first.CalledIn, first.Submit, first.IsSubmitted, first.Deadline) = (null, null, true, clock() + Grace);
            _ready.Enqueue(submit);
        }
    }

    private void Answer(Waiter waiter, bool isCalled)
    {
        if (waiter.Poll is not { } poll)
            return;
        (waiter.Poll, waiter.Deadline) = (null, clock() + Grace);
        if (!waiter.Wait.Conditions[0].IsExclusive)
            Remove(waiter.Wait.Ticket, []);
        poll(isCalled);
    }

    private Waiter Add(Wait wait, HashSet<Bytes> toCheck)
    {
        var waiter = _waiters[wait.Ticket.Id] = new Waiter(wait) { Deadline = clock() + Grace };
        foreach (var condition in wait.Conditions)
        {
            if (!_lines.TryGetValue(condition.Key, out var lines))
                _lines[condition.Key] = lines = [];
            if (!lines.TryGetValue(condition, out var line))
                lines[condition] = line = [];
            line.Add(waiter);
            toCheck.Add(condition.Key);
        }

        return waiter;
    }

    private void Remove(Ticket ticket, HashSet<Bytes> toCheck)
    {
        if (!_waiters.Remove(ticket.Id, out var waiter))
            return;
        foreach (var condition in waiter.Wait.Conditions.Distinct())
        {
            var lines = _lines[condition.Key];
            if (lines[condition].Remove(waiter) && lines[condition].Count > 0)
                toCheck.Add(condition.Key);
            else if (lines.Remove(condition) && lines.Count == 0)
                _lines.Remove(condition.Key);
        }

        if (waiter.Submit is { } submit)
            _ready.Enqueue(submit);
        if (waiter.CalledIn is { } line && line.Called.Remove(waiter))
            Advance(line);
        waiter.Poll?.Invoke(false);
    }
}
