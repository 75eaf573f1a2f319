using System.Collections.Concurrent;
using System.Security.Cryptography;

namespace Failover.Node.Redis.Scripting;

/// <summary>Commands that are scripts. Libraries for locks free them by one: only if the lock is still their own.</summary>
/// <param name="commands">Finds the commands that scripts may call.</param>
internal sealed class Scripts(Func<string, byte[][], Func<Draft, Reply>?> commands)
{
    /// <summary>Clients send a script anew that is not there, so all may be forgotten when some program makes up new ones forever.</summary>
    private const int Most = 1000;

    private readonly ConcurrentDictionary<string, LuaScript> _byHash = new();

    /// <returns>Null if it is no such command.</returns>
    public Func<Draft, Reply>? Find(string name, byte[][] args) =>
        (name, args) switch
        {
            ("EVAL" or "EVALSHA", [var script, var count, .. var rest]) => keys =>
            {
                var split = KeysAmong(count, rest.Length);
                var known = name == "EVAL" ? Keep(script) : _byHash.GetValueOrDefault(RedisValue.ToWord(script));
                return known?.Run(split, rest, keys) ?? Reply.Error("NOSCRIPT No matching script. Please use EVAL.");
            },
            _ => null,
        };

    /// <returns>Null if it is no such command.</returns>
    public Reply? Run(string name, byte[][] args)
    {
        switch (name, args.Length == 0 ? "" : RedisValue.ToWord(args[0]), args)
        {
            case ("SCRIPT", "LOAD", [_, var script]):
                return Reply.Bulk(Keep(script).Hash);
            case ("SCRIPT", "EXISTS", [_, _, ..]):
                return Reply.Array([
                    .. args[1..].Select(hash => Reply.Integer(_byHash.ContainsKey(RedisValue.ToWord(hash)) ? 1 : 0)),
                ]);
            case ("SCRIPT", "FLUSH", [_]):
            case ("SCRIPT", "FLUSH", [_, var how]) when RedisValue.ToWord(how) is "SYNC" or "ASYNC":
                _byHash.Clear();
                return Reply.Ok;
            case ("SCRIPT", "FLUSH", _):
                return Reply.Error("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
            default:
                return null;
        }
    }

    private static int KeysAmong(byte[] count, int args) =>
        RedisValue.ToNumber(count) switch
        {
            < 0 => throw new ErrorReplyException("ERR Number of keys can't be negative"),
            var keys when keys <= args => (int)keys,
            _ => throw new ErrorReplyException("ERR Number of keys can't be greater than number of args"),
        };

    /// <returns>With its hash, by which clients call it.</returns>
    /// <exception cref="ErrorReplyException">It is no Lua.</exception>
    private LuaScript Keep(byte[] text)
    {
        if (_byHash.Count >= Most)
            _byHash.Clear();
#pragma warning disable CA5350 // It is a name that Redis' protocol prescribes, and protects nothing.
        var hash = Convert.ToHexString(SHA1.HashData(text));
#pragma warning restore CA5350
        return _byHash.GetOrAdd(hash, _ => new LuaScript(hash.ToLowerInvariant(), text, commands));
    }
}
