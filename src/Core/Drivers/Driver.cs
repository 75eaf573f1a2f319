namespace Failover.Core.Drivers;

/// <summary>Runs a state machine from an inbox. All effects of one input are dispatched before the next input.</summary>
/// <remarks>
/// Not thread-safe. Reentrant inputs, caused by a step's own effects, wait in the inbox. Queuing an input does not allocate.
/// </remarks>
internal abstract class Driver<TInput, TEffect>
{
    private readonly Queue<TInput> _inbox = new();
    private readonly List<TEffect> _effects = [];
    private bool _isAtWork;

    public void Tell(TInput input)
    {
        _inbox.Enqueue(input);
        if (_isAtWork)
            return;
        _isAtWork = true;
        try
        {
            while (_inbox.TryDequeue(out var next))
            {
                Step(next, _effects);
                foreach (var effect in _effects)
                    Route(effect);
                _effects.Clear();
            }
        }
        catch
        {
            // The host will shut the machine down, and its input must not wait behind older ones.
            _inbox.Clear();
            throw;
        }
        finally
        {
            _isAtWork = false;
            _effects.Clear();
        }

        Rest();
    }

    protected abstract void Step(TInput input, List<TEffect> effects);

    /// <summary>Dispatches an effect, usually through <see cref="EffectDispatcher"/>.</summary>
    protected abstract void Route(TEffect effect);

    /// <summary>Called when the inbox is empty, to schedule the next deadline.</summary>
    protected abstract void Rest();
}
