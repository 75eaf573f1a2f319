using Failover.Core.Store;
using Failover.Simulation.Execution;

namespace Failover.Simulation.Clients;

/// <summary>Draws pipelines of multi-key commands, transactions and scripts.</summary>
internal sealed partial class Client
{
    /// <returns>Null if the next request is to be a map command.</returns>
    private Command.Execute? NewPipeline(PartitionId partition)
    {
        var draws = world.ExecutionRandom;
        if (world.Register.Newest is null || !draws.Chance(world.Scenario.ScriptShare))
            return null;

        var (length, onlyReads) = (draws.Pick([1, 1, 2, 5]), draws.Below(3) == 0);
        return Script.Pipeline([
            .. Enumerable.Range(0, length).Select(i => NewScript(partition, $"{NewValue()}.{i}", onlyReads, draws)),
        ]);
    }

    /// <remarks>The history checker follows the keys that begin with <c>p</c>. The reference model follows all.</remarks>
    private static Script NewScript(PartitionId partition, string value, bool onlyReads, SeededRandom draws)
    {
        var first = draws.Below(Keys);
        var (a, b, hash) = (KeyOf(partition, first), KeyOf(partition, (first + 1) % Keys), $"p{partition}h");
        var (field, ttl) = ($"f{draws.Below(3)}", 1 + draws.Below(draws.Pick([20, 100, 600])));
        var text = draws.Below(onlyReads ? 3 : 15) switch
        {
            0 => $"get {a};get {b};get p{partition}lock",
            1 => $"hget {hash} x;hget {hash} y;get {a}",
            2 => $"stat session;hget session {field};hget saved {field};get rate",
            3 => $"set {a} {value} 0;set {b} {value} {ttl}",
            4 => $"get {a};del {a};incr p{partition}c;set {b} {value} 0;get {b}",
            5 => $"lock p{partition}lock {value} {ttl}",
            6 => $"get {b};random {a}",
            7 => $"hset {hash} x {value};hset {hash} y {value}",
            8 => $"set {a} {value} 0;del {b};hset session {field} {value};incr rate;pop queue;get {a};fail",
            9 => $"incr rate;expire rate {ttl};push queue;push queue",
            10 => $"hset session {field} {value};expire session {ttl};pop queue",
            11 => $"hset session {field} {Script.Nil};hset saved {field} {value};incr rate;pop queue",
            12 => draws.Pick(["hfill session", "copy session saved", "expire session 0;del saved"]),
            13 => $"set blob {value.PadRight(draws.Below(10) == 0 ? 150 : 50, '.')} {ttl};stat blob",
            _ => $"set {a} {value} {ttl}",
        };
        return new Script(draws.Below(16) == 0 ? $"slow;{text}" : text);
    }
}
