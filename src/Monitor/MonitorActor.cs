using Akka.Actor;
using Akka.Event;
using Failover.Core.Consensus;
using Failover.Core.Replication;
using Failover.Core.Voting;
using Failover.Messages;
using Failover.Monitor.Policy;

namespace Failover.Monitor;

/// <summary>
/// Hosts one <see cref="MonitorPolicy"/>. The cluster singleton is the Monitor. Every data node also runs a stand-in, which may promote
/// only its own node, and only while no Monitor is reachable.
/// </summary>
internal sealed class MonitorActor : ReceiveActor, IPolicyHost
{
    private readonly MonitorSetup _setup;
    private readonly PolicyRole _policyRole;
    private readonly PolicyDriver _policy;
    private readonly DeadlineTimer _timer;
    private readonly List<PolicyEffect.AnswerWith> _awaited = [];
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly PartitionLog _partitionLog = PartitionLog.Of(Context.System);
    private readonly Dictionary<PartitionId, (long Id, PolicyEffect.MoveAway Move)> _moves = [];
    private long _questions;

    public MonitorActor(MonitorSetup setup, PolicyRole policyRole)
    {
        _setup = setup;
        _policyRole = policyRole;
        _policy = new PolicyDriver(new MonitorPolicy(setup.Policy with { PolicyRole = policyRole }), this);
        _timer = new DeadlineTimer(Context.System.Scheduler, setup.Clock, Self, PolicyInput.DeadlineReached.Instance);

        Receive<PolicyInput.ProposalEnded>(OnProposalEnded);
        Receive<PolicyInput>(_policy.Tell);
        Receive<ForceFailover>(m =>
            _policy.Tell(new PolicyInput.FailoverForced(new(Sender), m.Partition, m.AcceptDataLoss) { By = m.By })
        );
        Receive<ForceBootstrap>(m => _policy.Tell(new PolicyInput.BootstrapForced(new(Sender), m.By)));
        Receive<Response>(OnAnswer);
    }

    public Instant Now => _setup.Clock.Now;

    public WallTime WallNow => _setup.Clock.WallNow;

    public TimeSpan Timeout => _setup.Timeout;

    public static Props Props(MonitorSetup setup, PolicyRole policyRole) =>
        Akka.Actor.Props.Create(() => new MonitorActor(setup, policyRole));

    protected override void PreStart()
    {
        if (_policyRole == PolicyRole.Monitor)
        {
            _setup.Voter.Tell(new VoterInput.MonitorRuns(true));
            Context.System.EventStream.Publish(
                new OperatorEvent("decision", $"the Monitor is running on {_setup.Policy.Self}")
            );
        }

        _setup.Voter.Tell(new AddPolicy(_policy));
    }

    protected override void PostStop()
    {
        _timer.At(null);
        if (_policyRole == PolicyRole.Monitor)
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
                }
            );
        }

        _policy.Tell(ended);
    }

    /// <summary>Sends the switchover to the primary, because only it can hold requests until its successor serves.</summary>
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

    private void OnAnswer(Response answer)
    {
        if (_moves.Values.FirstOrDefault(m => m.Id == answer.Id).Move is not { } move)
            return;
        _moves.Remove(move.Partition);
        _policy.Tell(PolicyInput.MoveEnded.With(move, answer.Outcome));
    }

    public void Tell(VoterInput input) => _setup.Voter.Tell(input);

    public void Wake(PolicyDriver policy, Instant? at) => _timer.At(at);

    public void Perform(PolicyEffect effect, PolicyDriver from)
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
                Context.System.EventStream.Publish(new OperatorEvent("decision", alarm.Message));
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
        ((IActorRef)token.ReplyTo).Tell(answer);
}

/// <summary>The parts of the node that a <see cref="MonitorActor"/> uses.</summary>
/// <param name="Replica">Resolves a partition's replica actor on a node; null until that node is admitted.</param>
/// <param name="Timeout">How long a proposal may take before it is abandoned and the decision is made again.</param>
internal sealed record MonitorSetup(
    PolicyOptions Policy,
    IActorRef Voter,
    MonotonicClock Clock,
    Func<NodeId, PartitionId, IActorRef?> Replica,
    TimeSpan Timeout
);
