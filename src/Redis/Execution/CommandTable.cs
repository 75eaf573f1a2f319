using System.Collections.Frozen;
using Failover.Redis.Commands;
using Failover.Redis.Hashes;
using Failover.Redis.Keys;
using Failover.Redis.Strings;

namespace Failover.Redis.Execution;

internal static class CommandTable
{
    private const int MaxName = 24;

    private static readonly CommandSpec[] All = [.. StringCommands.All, .. HashCommands.All, .. KeyCommands.All, .. ExpiryCommands.All, .. ServerCommands.All];

    private static readonly FrozenDictionary<string, CommandSpec>.AlternateLookup<ReadOnlySpan<char>> ByName = All.ToFrozenDictionary(spec => spec.Name, StringComparer.Ordinal).GetAlternateLookup<ReadOnlySpan<char>>();

    public static IReadOnlyCollection<string> Names => ByName.Dictionary.Keys;

    public static CommandSpec? Find(Bytes name)
    {
        if (name.Length > MaxName)
            return null;
        Span<char> upper = stackalloc char[MaxName];
        var length = 0;
        foreach (var letter in name.Span)
            upper[length++] = (char)(letter is >= (byte)'a' and <= (byte)'z' ? letter - ('a' - 'A') : letter);
        return ByName.TryGetValue(upper[..length], out var spec) ? spec : null;
    }

    /// <summary>Finds a request's command, and checks its arity.</summary>
    public static CommandSpec Resolve(ReadOnlySpan<Bytes> request)
    {
        var spec = Find(request[0]) ?? throw Unknown(request);
        if (request.Length == 1 || spec.Subcommands is null)
            return Allows(spec.Arity, request.Length) ? spec : throw Errors.Arity(spec.Name);
        var name = Encoding.UTF8.GetString(request[1].Span);
        return ArityOf(spec, request) is not { } arity ? throw new ErrorReplyException($"ERR unknown subcommand '{name}'. Try {spec.Name} HELP.")
            : Allows(arity, request.Length) ? spec
            : throw Errors.Arity($"{spec.Name}|{name}");
    }

    /// <returns>Null for an unknown subcommand.</returns>
public static int? ArityOf(CommandSpec spec, ReadOnlySpan<Bytes> request) =>
request.Length == 1 || spec.Subcommands is null ? spec.Arity : spec.Subcommands.TryGetValue(request[1].ToString().ToUpperInvariant(), out var arity) ? arity : null;

public static bool Allows(int arity, int words) => arity >= 0 ? words == arity : words >= -arity;

    private static ErrorReplyException Unknown(ReadOnlySpan<Bytes> request)
    {
        const int shown = 128;
        var args = "";
        for (var i = 1; i < request.Length && args.Length < shown; i++)
            args += $"'{Start(request[i], shown - args.Length)}' ";
        return new($"ERR unknown command '{Start(request[0], shown)}', with args beginning with: {args}");

        static string Start(Bytes word, int length) => Encoding.UTF8.GetString(word.Span[..Math.Min(length, word.Length)]);
    }
}
