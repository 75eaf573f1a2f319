using System.Text;
using Failover.Core;
using Failover.Core.Replication;
using Failover.Core.Store;
using Failover.Redis.Execution;

namespace Failover.Fuzz;

/// <summary>Valid inputs for the fuzzer to start from. They come from the encoders, so they follow changes of the formats.</summary>
internal static class Corpus
{
    private static readonly string[] Sessions =
    [
        "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\n1\r\nINCRBY k 9223372036854775806\nINCRBYFLOAT k 1e3\n",
        "SET k \"\\x00\\n\" NX PX 1500\nAPPEND k 'a b'\nSETRANGE k 9 x\nGETRANGE k -3 99\n",
        "MSET a 1 b 2\nEXPIRE a 922337203685 NX\nPEXPIREAT b 9000\nRENAME a c\nCOPY c d DB 1\nPTTL c\nKEYS [a-c]*\n",
        "HSET h a 1 b 2\nHINCRBY h a 5\nHDEL h b\nHSCAN h 0 MATCH * COUNT 1\nHGETALL h\n",
        "RPUSH l a b c\nLINSERT l BEFORE b x\nLREM l -1 a\nBLMOVE l m LEFT RIGHT 0.1\nSORT l ALPHA LIMIT 0 2 STORE s\n",
        "SADD s a b\nZADD z GT CH 1.5 a inf c\nZUNIONSTORE u 2 s z WEIGHTS 2 0\nZRANGE u (1 +inf BYSCORE LIMIT 0 5\nZSCAN u 0\n",
        "XADD x MAXLEN ~ 5 1-* f v\nXGROUP CREATE x g 0\nXREADGROUP GROUP g c COUNT 1 STREAMS x >\nXAUTOCLAIM x g d 0 -\nXINFO STREAM x FULL\n",
        "EVAL \"redis.call('hset','h','a',1,'b',('x'):rep(1030))\" 0\nHDEL h a\nSCAN 0 TYPE hash\n",
    ];

    public static void Write(string directory, IEnumerable<string> scripts)
    {
        var seeds = Directory.CreateDirectory(Path.Combine(directory, "seeds")).FullName;
        foreach (var (i, (target, input)) in Seeds(scripts).Index())
            File.WriteAllBytes(Path.Combine(seeds, $"{i}"), [(byte)Array.IndexOf(Targets.All, target), .. input]);
        File.WriteAllLines(Path.Combine(directory, "words"), CommandTable.Names.Select(name => $"\"\\x0a{name} \""));
    }

    private static IEnumerable<(Action<byte[]> Target, byte[] Input)> Seeds(IEnumerable<string> scripts)
    {
        foreach (var session in Sessions.Select(Encoding.ASCII.GetBytes))
        {
            var payload = Targets.ToPayload(Targets.Parse(session, int.MaxValue).Requests);
            yield return (Targets.Requests, session);
            yield return (Targets.Payload, payload);
            yield return (
                Targets.Map,
                MapCodec.Encode(Targets.Execute(payload, isWellFormed: true), int.MaxValue).First().ToArray()
            );
        }

        Command[] commands =
        [
            new Command.Effects(1, "changes", new CommandResult.Reply("+OK"), 2, 3),
            new Command.Transaction([new("k", 1)], [new("k", "1")]),
        ];
        foreach (var command in commands)
            yield return (
                Targets.Entries,
                new LogEntry(new Position(new(1), 2), command, new("client", 2, 1)).Record.ToArray()
            );
        foreach (var script in scripts)
            yield return (Targets.Script, Encoding.ASCII.GetBytes(script));
    }
}
