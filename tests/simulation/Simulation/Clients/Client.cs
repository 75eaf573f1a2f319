using Failover.Core.Routing;
using Failover.Core.Store;
using Failover.Linearizability;
using Failover.Simulation.Execution;
using Failover.Simulation.Nodes;

namespace Failover.Simulation.Clients;

/// <summary>
/// Asks one thing after the other, of any node. One with a session asks the replicas themselves, again and again, until it is answered or
/// gives up. One without leaves that to the node's router.
/// </summary>
internal sealed partial class Client(World world, int number, SeededRandom random)
{
    private const int Keys = 3;

    /// <summary>An attempt that is abandoned sooner could never succeed. A write may wait for the batch in flight, and then for its own.</summary>
    private readonly TimeSpan _writeTakes = (world.Scenario.Latency * 4) + (world.Scenario.SyncTime * 2);

    private readonly string _name = $"client{number}";
    private readonly bool _hasSession = random.Below(5) != 0;
    private readonly TimeSpan _thinks = TimeSpan.FromMilliseconds(random.Between(1, 60));

    /// <summary>The last value and version of each key that it saw, for conditional writes.</summary>
    private readonly Dictionary<string, StoredValue?> _saw = [];
    private Machine? _favourite;
    private long _lastRequest;
    private long _attempt;
    private Request? _current;

    /// <summary>The request under way.</summary>
    private sealed record Request(PartitionId Partition, Command? Command, string Key, long Number, TimeSpan AskedAt)
    {
        public StoredValue? Saw { get; init; }

        /// <summary>How far the log had come, for all the client knew, before it asked for the first time.</summary>
        public Position Since { get; init; }
        public bool MayHaveHappened { get; set; }
    }

    private TimeSpan Timeout => TimeSpan.FromSeconds(2) + (_writeTakes * 2);

    /// <summary>Under how many names it asks, at most.</summary>
    public int Names => _hasSession ? 1 : 1_000;

    public int Acknowledged { get; private set; }

    /// <summary>It begins no new request meanwhile.</summary>
    public bool IsPaused { get; set; }

    private bool Stopped { get; set; }

    /// <summary>Asks nothing more. Requests under way may still happen.</summary>
    public void Stop()
    {
        Stopped = true;
        _attempt++;
        if (_current is { Command: not null } request)
            Record(request, null);
    }

    public void Start() => world.After(_thinks * random.Unit(), AskNext);

    private void AskNext()
    {
        if (Stopped)
            return;
        if (IsPaused)
        {
            world.After(_thinks, AskNext);
            return;
        }

        var partition = new PartitionId(random.Below(world.Scenario.Partitions));
        var key = KeyOf(partition, random.Below(Keys));
        _lastRequest++;
        Ask(partition, NewPipeline(partition) ?? NewCommand(partition, key), key);
    }

    private void Ask(PartitionId partition, Command? command, string key)
    {
        var request = new Request(partition, command, key, _lastRequest, world.Now)
        {
            Saw = _saw.GetValueOrDefault(key),
            Since = LastHeardOf(partition),
        };
        _current = request;
        Attempt(request);
    }

    /// <summary>Whatever some node knows: its replica may be far behind, or hold what nobody else ever will.</summary>
    private Position LastHeardOf(PartitionId partition) =>
        world
            .Machines[(int)((number + _lastRequest) % world.Machines.Count)]
            .Process?.ReplicaOf(partition)
            ?.Replica.Last
        ?? Position.Zero;

    private static string KeyOf(PartitionId partition, int index) => $"p{partition}k{index}";

    /// <summary>Some values live for less than half a second.</summary>
    private TimeSpan Ttl =>
        _lastRequest % 4 == 0 ? TimeSpan.FromMilliseconds(50 + (_lastRequest * 37 % 400)) : TimeSpan.Zero;

    private string NewValue() => $"{number:00}-{_lastRequest:00000}";

    private Command? NewCommand(PartitionId partition, string key) =>
        random.Below(12) switch
        {
            < 3 => null,
            < 6 => new Command.Put(key, NewValue(), Ttl: Ttl),
            6 => new Command.Put(key, NewValue(), _saw.GetValueOrDefault(key)?.Version ?? 0),
            7 => new Command.Delete(key),
            8 => new Command.Delete(key, _saw.GetValueOrDefault(key)?.Version),
            9 => new Command.Transaction(
                [KeyValuePair.Create<Bytes, long>(key, _saw.GetValueOrDefault(key)?.Version ?? 0)],
                [
                    new KeyChange(key, NewValue(), Ttl),
                    new KeyChange(
                        KeyOf(partition, key == KeyOf(partition, 0) ? 1 : 0),
                        random.Below(2) == 0 ? default(Bytes?) : NewValue()
                    ),
                ]
            ),
            // Compared with the log alone: the checker knows no counters.
            10 => new Command.Add($"p{partition}n", random.Below(9) - 3),
            _ => new Command.Update(
                ImmutableArray.Create(
                    KeyValuePair.Create<Bytes, Bytes>(KeyOf(partition, 0), NewValue()),
                    KeyValuePair.Create<Bytes, Bytes>(KeyOf(partition, 1), NewValue())
                )
            ),
        };

    private void Attempt(Request request)
    {
        if (Stopped)
            return;
        if (world.Now - request.AskedAt > Timeout)
        {
            GiveUp(request);
            return;
        }

        var attempt = ++_attempt;
        var to = _favourite ?? random.Pick(world.Machines);
        request.MayHaveHappened |= request.Command is not null;
        world.Network.SendFromClient(to, process => Arrive(process, request, attempt));
        world.After(TimeSpan.FromMilliseconds(random.Between(100, _hasSession ? 400 : 2_000)) + _writeTakes, () =>
        {
            if (attempt == _attempt)
                AskElsewhere(request);
        });
    }

    private void Arrive(Process process, Request request, long attempt)
    {
        void Reply(RequestOutcome outcome) =>
            world.Network.SendToClient(() => OnAnswer(request, attempt, process.Machine, outcome));
        if (!_hasSession)
        {
            void End(RoutingResult answer) =>
                Reply(
                    answer is RoutingResult.Outcome { Value: var outcome }
                        ? outcome
                        : RequestOutcome.NotPrimary.Instance
                );
            process.Tell(
                new RouterInput.Submitted(
                    new ClientRequest(request.Partition, request.Command, request.Key, Timeout, End)
                )
            );
            return;
        }

        if (process.ReplicaOf(request.Partition) is not { } replica)
        {
            Reply(RequestOutcome.NotPrimary.Instance);
            return;
        }

        replica.Ask(
            token =>
                request.Command is { } command
                    ? new ReplicaInput.Write(
                        token,
                        command,
                        command.IsRead ? null : new(_name, request.Number, request.Number, request.Since)
                    )
                    : new ReplicaInput.Read(token, request.Key),
            Reply
        );
    }

    private void OnAnswer(Request request, long attempt, Machine from, RequestOutcome outcome)
    {
        if (attempt != _attempt)
            return;
        switch (outcome)
        {
            case RequestOutcome.Written written:
                _favourite = from;
                if (written.Result is CommandResult.SessionExpired)
                {
                    OnForgotten(request);
                    break;
                }

                Acknowledged += request.Command is { IsRead: false } ? 1 : 0;
                Record(request, written.Result);
                SubmitRest(request, written.Result);
                break;
            case RequestOutcome.ReadOne read:
                _favourite = from;
                _saw[request.Key] = read.Value;
                world.Workload.History.Add(
                    new Operation(
                        world.Workload.NextOperation(),
                        OperationKind.Read,
                        request.Key,
                        request.AskedAt.Ticks,
                        world.Now.Ticks
                    )
                    {
                        Found = read.Value?.Json.ToString(),
                    }
                );
                Finish();
                break;
            default:
                AskElsewhere(request);
                break;
        }
    }

    /// <summary>A pipeline may be answered in part.</summary>
    private void SubmitRest(Request request, CommandResult result)
    {
        if (
            request.Command is Command.Execute pipeline
            && Script.Of(pipeline)[Script.Replies(result).Length..] is [_, ..] rest
        )
        {
            _lastRequest++;
            Ask(request.Partition, Script.Pipeline(rest), request.Key);
        }
        else
        {
            Finish();
        }
    }

    /// <summary>Refused because it may have been carried out before: nobody knows.</summary>
    private void OnForgotten(Request request)
    {
        if (world.Scenario.SessionCapacity >= world.Workload.Names)
            throw new Violation("exactly once", $"{_name} was told that its own request {request.Number} has expired");
        GiveUp(request);
    }

    private void AskElsewhere(Request request)
    {
        _favourite = null;
        _attempt++;
        if (Stopped)
            return;
        if (request.Command is not null && !_hasSession)
            GiveUp(request);
        else
            world.After(TimeSpan.FromMilliseconds(random.Between(1, 20)), () => Attempt(request));
    }

    private void GiveUp(Request request)
    {
        if (request.MayHaveHappened)
            Record(request, null);
        Finish();
    }

    private void Finish()
    {
        _current = null;
        _attempt++;
        world.After(_thinks * (2 * random.Unit()), AskNext);
    }
}
