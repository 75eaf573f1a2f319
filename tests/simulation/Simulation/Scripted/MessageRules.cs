using Failover.Simulation.Nodes;

namespace Failover.Simulation.Scripted;

/// <summary>The rules of a scripted scenario. They see each message at its receiver, the newest rule first.</summary>
internal sealed class MessageRules(World world)
{
    private readonly List<MessageRule> _rules = [];

    /// <summary>Holds the messages until the rule is released.</summary>
    public MessageRule Hold(Func<Message, bool> filter) => Add(new(filter) { Keeps = true });

    /// <summary>Delivers each message at once, and again when the rule is released.</summary>
    public MessageRule Copy(Func<Message, bool> filter) => Add(new(filter) { Keeps = true, Passes = true });

    public MessageRule Delay(TimeSpan delay, Func<Message, bool> filter) => Add(new(filter) { Delay = delay });

    /// <summary>Delivers each message at once, and again after the delay.</summary>
    public MessageRule Duplicate(TimeSpan delay, Func<Message, bool> filter) =>
        Add(new(filter) { Delay = delay, Passes = true });

    /// <summary>Only records the messages.</summary>
    public MessageRule Record(Func<Message, bool> filter) => Add(new(filter) { Passes = true });

    public void ReleaseAll() => _rules.ForEach(rule => rule.Release());

    /// <param name="deliver">Hands the input to its receiver. It is not called if that process exits first.</param>
    /// <returns>True if the caller must not deliver the input.</returns>
    public bool Intercept<TInput>(Machine receiver, TInput input, Action<TInput> deliver)
        where TInput : notnull
    {
        var (message, run) = (Message.Of(world, receiver, input), receiver.Run);
        void DeliverAfter(TimeSpan delay)
        {
            if (receiver.Run == run)
                world.For(receiver, world.Now + delay, () => deliver(input));
        }

        return _rules.Any(rule => rule.Intercept(message, DeliverAfter));
    }

    private MessageRule Add(MessageRule rule)
    {
        _rules.Insert(0, rule);
        return rule;
    }
}
