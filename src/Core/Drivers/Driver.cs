namespace Failover.Core.Drivers;

/// <summary>
/// A state machine of a node with its inbox. It takes one input after the other; all that follows from one is on its way before
/// the next.
/// </summary>
/// <remarks>
/// One thread at a time uses it. An input that comes while the machine takes a step, because the step's own effects led to it, waits
/// in the inbox. An input costs no allocation here.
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
            // The host will give the machine up, and must be heard before anything that waits.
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

    /// <summary>Sends an effect where <see cref="EffectDispatcher"/> says.</summary>
    protected abstract void Route(TEffect effect);

    /// <summary>Nothing is left to do until something happens, or the next deadline comes.</summary>
    protected abstract void Rest();
}
