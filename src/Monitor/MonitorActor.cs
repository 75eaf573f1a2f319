using Akka.Actor;
using Akka.Event;
using Failover.Core.Replication;
using Failover.Core.Views;
using Failover.Core.Voting;
using Failover.Messages;
using Failover.Monitor.Policy;

namespace Failover.Monitor;

/// <summary>
/// The host of one <see cref="MonitorPolicy"/>. As the cluster singleton it is the Monitor; on every data node one more stands by,
/// which may only make its own node primary and only while no Monitor is heard of.
/// </summary>
internal sealed class MonitorActor : ReceiveActor, IDeciderHost
{
    private readonly MonitorSetup _setup;
    private readonly Mandate _mandate;
    private readonly DeciderStation _decider;
    private readonly WakeUp _wakeUp;
    private readonly List<PolicyEffect.AnswerWith> _awaited = [];
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly PartitionLog _partitionLog = PartitionLog.Of(Context.System);
    private readonly Dictionary<PartitionId, (long Id, PolicyEffect.MoveAway Move)> _moves = [];
    private long _questions;

    public MonitorActor(MonitorSetup setup, Mandate mandate)
    {
        _setup = setup;
        _mandate = mandate;
        _decider = new DeciderStation(new MonitorPolicy(setup.Policy with { Mandate = mandate }), this);
        _wakeUp = new WakeUp(Context.System.Scheduler, setup.Clock, Self, PolicyInput.DeadlineReached.Instance);

        Receive<PolicyInput.ProposalEnded>(OnProposalEnded);
        Receive<PolicyInput>(_decider.Tell);
        Receive<ForceFailover>(m =>
            _decider.Tell(new PolicyInput.FailoverForced(new(Sender), m.Partition, m.AcceptDataLoss) { By = m.By })
        );
        Receive<ForceBootstrap>(m => _decider.Tell(new PolicyInput.BootstrapForced(new(Sender), m.By)));
        Receive<Answer>(OnAnswer);
    }

    public Instant Now => _setup.Clock.Now;

    public WallTime WallNow => _setup.Clock.WallNow;

    public TimeSpan Patience => _setup.Patience;

    /// <param name="setup">Where the node's other actors are.</param>
    /// <param name="mandate">The decisions that this instance may take.</param>
    public static Props Props(MonitorSetup setup, Mandate mandate) =>
        Akka.Actor.Props.Create(() => new MonitorActor(setup, mandate));

    protected override void PreStart()
    {
        if (_mandate == Mandate.Monitor)
        {
            _setup.Voter.Tell(new VoterInput.MonitorRuns(true));
            Context.System.EventStream.Publish(
                new Happening("decision", $"the Monitor is running on {_setup.Policy.Self}")
            );
        }

        _setup.Voter.Tell(new AddDecider(_decider));
    }

    protected override void PostStop()
    {
        _wakeUp.At(null);
        if (_mandate == Mandate.Monitor)
            _setup.Voter.Tell(new VoterInput.MonitorRuns(false));
    }

    private void OnProposalEnded(PolicyInput.ProposalEnded ended)
    {
        foreach (var awaited in _awaited.FindAll(a => a.Change.Equals(ended.Change)))
        {
            _awaited.Remove(awaited);
            AnswerOperator(
                awaited.Token,
                ended.Outcome switch
                {
                    ProposalOutcome.Done done => new FailoverForced.Done(done.State),
                    ProposalOutcome.Refused refused => new FailoverForced.Refused(refused.Reason),
                    ProposalOutcome.Unknown unknown => new FailoverForced.Refused(unknown.Reason),
                    _ => throw new System.Diagnostics.UnreachableException($"Unhandled outcome: {ended.Outcome}"),
                }
            );
        }

        _decider.Tell(ended);
    }

    /// <summary>Asks the primary itself: nobody else can let requests wait until the next one serves.</summary>
    private void MoveAway(PolicyEffect.MoveAway move)
    {
        var why = string.Join("; ", move.Evidence);
        if (!move.IsPlanned)
            Decided(move.Partition, move.Reason, $" ({why})", move.Target, "");
        var id = ++_questions;
        _moves[move.Partition] = (id, move);
        _setup
            .Replica(move.Primary, move.Partition)
            ?.Tell(
                new Request.Switchover(id, move.Partition, move.Target, move.Reason)
                {
                    Evidence = move.Evidence,
                    IsAutomatic = !move.IsPlanned,
                }
            );
    }

    private void OnAnswer(Answer answer)
    {
        if (_moves.Values.FirstOrDefault(m => m.Id == answer.Id).Move is not { } move)
            return;
        _moves.Remove(move.Partition);
        _decider.Tell(PolicyInput.MoveEnded.With(move, answer.Outcome));
    }

    public void Tell(VoterInput input) => _setup.Voter.Tell(input);

    public void Wake(DeciderStation decider, Instant? at) => _wakeUp.At(at);

    public void Perform(PolicyEffect effect, DeciderStation from)
    {
        switch (effect)
        {
            case PolicyEffect.Propose propose:
                Announce(propose.Change);
                break;
            case PolicyEffect.MoveAway move:
                MoveAway(move);
                break;
            case PolicyEffect.Alarm alarm:
                _log.Warning("{0}", alarm.Message);
                Context.System.EventStream.Publish(new Happening("decision", alarm.Message));
                break;
            case PolicyEffect.Refuse refuse:
                AnswerOperator(refuse.Token, new FailoverForced.Refused(refuse.Reason));
                break;
            case PolicyEffect.AnswerWith answer:
                _awaited.Add(answer);
                break;
            case PolicyEffect.SwitchOver healthy:
                AnswerOperator(healthy.Token, new FailoverForced.Healthy(healthy.Primary));
                break;
        }
    }

    private void Announce(Change change)
    {
        if (change is not Change.Promote promote)
            return;
        var evidence = promote.Evidence.IsEmpty ? "" : $" ({string.Join("; ", promote.Evidence)})";
        Decided(promote.Partition, promote.Reason, evidence, promote.Target.Node, $" in epoch {promote.Epoch.Next}");
    }

    private void Decided(PartitionId partition, string reason, string evidence, NodeId target, string when) =>
        _partitionLog.Announce(
            _log,
            "decision",
            partition,
            $"{reason}: promoting {target}",
            $"{reason}{evidence}: promoting {target} to lead partition {partition}{when}"
        );

    private static void AnswerOperator(OperatorToken token, FailoverForced answer) =>
        ((IActorRef)token.Asker).Tell(answer);
}

/// <summary>The parts of the node that a <see cref="MonitorActor"/> uses.</summary>
/// <param name="Replica">The actor of a partition's replica on a node; null while the node has not been met.</param>
/// <param name="Patience">How long one proposal may take before it is given up and judged anew.</param>
internal sealed record MonitorSetup(
    PolicyOptions Policy,
    IActorRef Voter,
    MonotonicClock Clock,
    Func<NodeId, PartitionId, IActorRef?> Replica,
    TimeSpan Patience
);
