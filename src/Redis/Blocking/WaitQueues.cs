namespace Failover.Redis.Blocking;

/// <summary>The blocked commands of one partition, in ticket order. Only the event loop uses it.</summary>
/// <remarks>
/// It takes nothing itself. The client's node polls, and when the change feed shows that a condition is met, the first waiter's
/// poll returns and its node executes the command again. So no element goes to a client whose node is gone, and none of this state
/// is replicated: after a failover the polls rebuild it.
/// </remarks>
internal sealed class WaitQueues(Func<Instant> clock)
{
    /// <summary>Shorter than the time after which a router repeats a request.</summary>
    public static readonly TimeSpan PollFor = TimeSpan.FromMilliseconds(750);

    /// <summary>A waiter that neither polls nor executes for this long stops holding up the others. It keeps its ticket.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<long, Waiter> _waiters = [];
    private readonly Dictionary<Bytes, Dictionary<Condition, SortedSet<Waiter>>> _lines = [];
    private readonly HashSet<Bytes> _changed = [];

    /// <summary>The keys of waiters that have just executed. The committed map does not show yet what they took.</summary>
    private readonly HashSet<Bytes> _uncommitted = [];

    private sealed class Waiter(Wait wait) : IComparable<Waiter>
    {
        public Wait Wait => wait;
        public Instant Deadline { get; set; }

        /// <summary>Answers its pending poll with whether it is called.</summary>
        public Action<bool>? Poll { get; set; }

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
        (waiter.Poll, waiter.Deadline) = (answer, clock() + PollFor);
        foreach (var condition in wait.Conditions)
            _changed.Add(condition.Key);
    }

    public void Leave(Ticket ticket) => Remove(ticket, _changed);

    /// <param name="key">It must stay valid until <see cref="Serve"/>.</param>
    public void Changed(Bytes key)
    {
        if (_lines.Count > 0 && _lines.ContainsKey(key))
            _changed.Add(key);
    }

    /// <summary>A log entry has been applied.</summary>
    public void Committed()
    {
        if (_uncommitted.Count == 0)
            return;
        _changed.UnionWith(_uncommitted);
        _uncommitted.Clear();
    }

    /// <summary>Calls the waiters whose turn has come. Call it after any of the other methods.</summary>
    public void Serve(StoredMap committed)
    {
        if (_changed.Count == 0)
            return;
        var called = new List<Waiter>();
        foreach (var key in _changed)
        {
            foreach (var (condition, line) in _lines.GetValueOrDefault(key) ?? [])
            {
                if (condition.IsMetBy(committed.ItemOf(key).Value))
                    called.AddRange(condition.IsExclusive ? line.Take(1) : line);
            }
        }

        _changed.Clear();
        foreach (var waiter in called)
            Answer(waiter, isCalled: true);
    }

    /// <summary>Ends long polls, and drops waiters that stay away. Call it several times a second.</summary>
    public void Sweep()
    {
        var now = clock();
        foreach (var waiter in _waiters.Values.Where(waiter => waiter.Deadline <= now).ToArray())
        {
            if (waiter.Poll is null)
                Leave(waiter.Wait.Ticket);
            else
                Answer(waiter, isCalled: false);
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

        waiter.Poll?.Invoke(false);
    }
}
