using Failover.Core.Store;
using Failover.Simulation.Execution;

namespace Failover.Simulation.Sites;

/// <summary>Scripts and TTLs across outages, handovers and takeovers.</summary>
/// <remarks>A takeover may lose a write, so each script also sets a permanent field that shows whether it has survived.</remarks>
internal sealed partial class SitesWorld
{
    /// <summary>The most that one change of primary may set the clock back.</summary>
    private static readonly TimeSpan LossPerEpoch = TimeSpan.FromMilliseconds(230);

    private readonly List<Lease> _leases = [];
    private long _scripts;

    private sealed record Lease(
        long Number,
        Command Command,
        CommandResult Reply,
        TimeSpan Ttl,
        TimeSpan SentAt,
        TimeSpan RepliedAt,
        int Promotions
    );

    public SeededRandom ExecutionRandom { get; }

    public int Promotions { get; set; }

    private void RunScripts()
    {
        At(TimeSpan.FromMilliseconds(ExecutionRandom.Between(50, 600)), RunScripts);
        if (Array.Find(Sites, s => s.MayAcknowledge) is not { } site)
            return;

        if (_leases.Count > 0)
            Inspect(site, _leases[^(1 + ExecutionRandom.Below(Math.Min(20, _leases.Count)))]);

        var (number, ttl, sentAt, promotions) = (++_scripts, 1 + ExecutionRandom.Below(8_000), Now, Promotions);
        var command = Script.Pipeline(
            new Script($"{(number % 8 == 0 ? "slow;" : "")}set lease{number} held {ttl};hset leases {number} granted")
        );
        Submit(site, command, number, reply =>
            _leases.Add(new Lease(number, command, reply, TimeSpan.FromMilliseconds(ttl), sentAt, Now, promotions))
        );
    }

    private void Inspect(SiteMachine site, Lease lease)
    {
        var sentAt = Now;
        Submit(site, Script.Pipeline(new Script($"get lease{lease.Number};hget leases {lease.Number}")), null, Check);

        void Check(CommandResult reply)
        {
            var words = Script.Replies(reply)[0].Split(' ');
            var (isHeld, hasSurvived) = (words[1] != Script.Nil, words[2] != Script.Nil);
            if (isHeld && !hasSurvived)
                throw new Violation("scripts are atomic", $"{lease}");
            if (!hasSurvived)
                return;

            if (!isHeld && Now - lease.SentAt < lease.Ttl * 0.95)
                throw new Violation("no key expires early", $"{lease} is gone at {Now}");
            if (
                isHeld
                && (sentAt - lease.RepliedAt) * 0.95
                    > lease.Ttl + TimeSpan.FromMilliseconds(2) + (LossPerEpoch * (Promotions - lease.Promotions))
            )
                throw new Violation("no key outlives its deadline", $"{lease} is held at {Now}");

            Submit(site, lease.Command, lease.Number, again =>
            {
                if (again != lease.Reply)
                    throw new Violation("exactly once", $"{lease}, then {again}");
            });
        }
    }

    private static void Submit(SiteMachine site, Command command, long? number, Action<CommandResult> replied) =>
        site.Ask(
            token => new ReplicaInput.Write(
                token,
                command,
                number is null ? null : new SessionStamp("scripts", number.Value, 0)
            ),
            outcome =>
            {
                if (outcome is RequestOutcome.Written written)
                    replied(written.Result);
            }
        );
}
