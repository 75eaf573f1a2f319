using Akka.Actor;
using Akka.Event;
using Failover.Core.Drivers;
using Failover.Core.Sites;
using Failover.Core.Voting;

namespace Failover.Node.Sites;

/// <summary>Hosts this node's <see cref="SiteCoordinator"/>, and sends its requests to the other site and the witness.</summary>
internal sealed class SiteActor : ReceiveActor, IWithTimers, ISiteHost
{
    private const string OtherSite = "the other site";
    private const string TheWitness = "the witness";

    private readonly SiteSetup _setup;
    private readonly SiteDriver _coordinator;
    private readonly ILoggingAdapter _log = Context.GetLogger();

    /// <summary>The last error of the other site and of the witness, while they do not respond.</summary>
    private readonly Dictionary<string, string> _faults = [];

    public SiteActor(SiteSetup setup)
    {
        _setup = setup;
        _coordinator = new SiteDriver(
            new SiteCoordinator(setup.Settings.Options, setup.Clock.Now),
            setup.NodeStatus,
            this
        );
        Receive<SiteInput>(OnInput);
        Receive<StateLearned>(_ => Observe());
        Receive<Unanswered>(OnUnanswered);
        Receive<TakeOver>(OnTakeOver);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public Instant Now => _setup.Clock.Now;

    public WallTime WallNow => _setup.Clock.WallNow;

    public TimeSpan Timeout => _setup.Settings.Options.PollInterval;

    /// <summary>An operator's takeover command. The reply is <see cref="Ordered"/>.</summary>
    internal sealed record TakeOver(bool IsForced, string? By);

    /// <param name="Refusal">Null if this site takes over as soon as it may.</param>
    internal sealed record Ordered(string? Refusal);

    private sealed record Unanswered(string By, string Why);

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(StateLearned));
        _coordinator.Tell(SiteInput.DeadlineReached.Instance);
    }

    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        _setup.NodeStatus.SiteHeldUntil = null;
    }

    public SiteReport? Report() => _setup.Report();

    public void Tell(VoterInput input) => _setup.Voter.Tell(input);

    /// <summary>This site has no report until its formation's state is known.</summary>
    private void Observe()
    {
        if (Report() is { } own)
            _coordinator.Tell(new SiteInput.Observed(own));
    }

    private void OnInput(SiteInput input)
    {
        if (input is SiteInput.OtherAnswered)
            _faults.Remove(OtherSite);
        if (input is SiteInput.WitnessAnswered)
            _faults.Remove(TheWitness);
        _coordinator.Tell(input);
    }

    public void Stepped(SiteCoordinator coordinator)
    {
        var fault = _faults.Count > 0 ? string.Join("; ", _faults.Select(t => $"{t.Key}: {t.Value}")) : null;
        var until = _setup.NodeStatus.SiteHeldUntil;
        ImmutableArray<string> complaints = [.. coordinator.Complaints()];
        foreach (var complaint in complaints.Except(_setup.PeerStatus.Newest?.Complaints ?? []))
            _log.Warning("{0}", complaint);
        _setup.PeerStatus.Newest = new(
            coordinator.Other,
            coordinator.OtherHeardAt,
            until,
            coordinator.IsForeignSite,
            fault
        )
        {
            Witness = coordinator.OwnWitness,
            Silence = coordinator.Silence,
            Mismatch = coordinator.Mismatch,
            Complaints = complaints,
        };
    }

    public void WakeSite(Instant at)
    {
        var wait = at - Now;
        Timers.StartSingleTimer(
            nameof(SiteInput.DeadlineReached),
            SiteInput.DeadlineReached.Instance,
            wait > TimeSpan.Zero ? wait : TimeSpan.Zero
        );
    }

    public void Perform(SiteEffect effect)
    {
        switch (effect)
        {
            case SiteEffect.AskOther ask:
                Await(OtherSite, AskOther(ask));
                break;
            case SiteEffect.ReadWitness read:
                AskWitness(read.AskedAt, witness => (witness.Read(), false));
                break;
            case SiteEffect.WriteWitness write:
                AskWitness(write.AskedAt, witness => witness.Write(write.Record));
                break;
            case SiteEffect.Propose propose:
                _log.Info("proposes {0}", propose.Change);
                break;
            default:
                throw new System.Diagnostics.UnreachableException($"Unhandled effect: {effect}");
        }
    }

    private void AskWitness(Instant askedAt, Func<WitnessDirectory, (WitnessRecord, bool)> ask) =>
        Await(
            TheWitness,
            Task.Run<SiteInput>(() =>
            {
                var (newest, isWritten) = ask(new WitnessDirectory(_setup.Settings.Witness!));
                return new SiteInput.WitnessAnswered(askedAt, newest, isWritten);
            })
        );

    private async Task<SiteInput> AskOther(SiteEffect.AskOther ask)
    {
        var request =
            _setup.StateCache.State is { Site: { } site } state && site.Term == ask.Term
                ? new GrantRequest(
                    site.Name,
                    site.Pair.Value,
                    site.Term,
                    _setup.Settings.Options.TakeoverAfter.TotalSeconds,
                    state.MaxLimits.StopsWithin.TotalSeconds,
                    site.Witness
                )
                : null;
        var answer = await _setup.Other.Ask(request);
        return new SiteInput.OtherAnswered(ask.AskedAt, SiteDocuments.ReportOf(answer), answer.Granted);
    }

    private void Await(string who, Task<SiteInput> answer) =>
        answer.PipeTo(Self, failure: failed => new Unanswered(who, (failed.InnerException ?? failed).Message));

    private void OnUnanswered(Unanswered unanswered)
    {
        if (_faults.TryAdd(unanswered.By, unanswered.Why))
            _log.Warning("{0} is not responding: {1}", unanswered.By, unanswered.Why);
        _faults[unanswered.By] = unanswered.Why;
    }

    private void OnTakeOver(TakeOver order)
    {
        var refusal = _coordinator.Coordinator.WhyNotTakeOver(_setup.Clock.Now, order.IsForced);
        if (refusal is null)
            _coordinator.Tell(new SiteInput.TakeoverOrdered { IsForced = order.IsForced, By = order.By });
        Sender.Tell(new Ordered(refusal));
    }
}

/// <summary>The dependencies of the site actor.</summary>
/// <param name="Report">This site's status; null until its formation is known. Thread-safe.</param>
internal sealed record SiteSetup(
    SiteSettings Settings,
    OtherSite Other,
    RemoteSiteStatus PeerStatus,
    SharedNodeStatus NodeStatus,
    MonotonicClock Clock,
    IActorRef Voter,
    Func<SiteReport?> Report,
    Routing.FormationStateCache StateCache
);
