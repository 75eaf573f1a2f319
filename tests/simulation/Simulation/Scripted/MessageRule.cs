namespace Failover.Simulation.Scripted;

/// <summary>Applies to the messages that match its filter, from its creation until it is released or dropped.</summary>
internal sealed class MessageRule(Func<Message, bool> filter)
{
    private readonly List<Action<TimeSpan>> _kept = [];
    private bool _hasEnded;

    /// <summary>A matching message also goes on to its receiver.</summary>
    public bool Passes { get; init; }

    /// <summary>A matching message is kept for <see cref="Release"/>.</summary>
    public bool Keeps { get; init; }

    /// <summary>A matching message is delivered after this time.</summary>
    public TimeSpan? Delay { get; init; }

    /// <summary>Every message that has matched so far.</summary>
    public List<Message> Matched { get; } = [];

    public bool HasMatched => Matched.Count > 0;

    /// <summary>Ends the rule, and delivers the kept messages in order.</summary>
    public void Release()
    {
        foreach (var deliver in _kept)
            deliver(TimeSpan.Zero);
        Drop();
    }

    /// <summary>Ends the rule, and discards the kept messages.</summary>
    public void Drop()
    {
        _hasEnded = true;
        _kept.Clear();
    }

    /// <returns>True if the message goes no further.</returns>
    public bool Intercept(Message message, Action<TimeSpan> deliverAfter)
    {
        if (_hasEnded || !filter(message))
            return false;
        Matched.Add(message);
        if (Keeps)
            _kept.Add(deliverAfter);
        if (Delay is { } delay)
            deliverAfter(delay);
        return !Passes;
    }
}
