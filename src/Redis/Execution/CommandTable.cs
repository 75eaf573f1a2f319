using Failover.Redis.Commands;
using Failover.Redis.Hashes;
using Failover.Redis.Keys;
using Failover.Redis.Lists;
using Failover.Redis.Sets;
using Failover.Redis.SortedSets;
using Failover.Redis.Streams;
using Failover.Redis.Strings;

namespace Failover.Redis.Execution;

internal static class CommandTable
{
    public static readonly CommandSpec[] All =
    [
        .. StringCommands.All,
        .. BitCommands.All,
        .. HashCommands.All,
        .. ListCommands.All,
        .. SetCommands.All,
        .. SortedSetCommands.All,
        .. StreamCommands.All,
        .. KeyCommands.All,
        .. ExpiryCommands.All,
        .. ServerCommands.All,
    ];

    /// <summary>Looked up twice for each request, so it is keyed by bytes.</summary>
    private static readonly (byte[] Name, CommandSpec Spec)[][] Buckets = Index();

    public static IReadOnlyCollection<string> Names { get; } = Array.ConvertAll(All, spec => spec.Name);

    public static CommandSpec? Find(Bytes name)
    {
        var text = name.Span;
        foreach (var (known, spec) in text.IsEmpty ? [] : Buckets[BucketOf(text)])
        {
            if (text.SequenceEqual(known) || Ascii.EqualsIgnoreCase(text, known))
                return spec;
        }

        return null;
    }

    /// <summary>Finds a request's command, and checks its arity.</summary>
    /// <param name="other">Finds commands that extend or replace those of this table.</param>
    public static CommandSpec Resolve(ReadOnlySpan<Bytes> request, Func<Bytes, CommandSpec?>? other = null)
    {
        var spec = other?.Invoke(request[0]) ?? Find(request[0]) ?? throw Unknown(request);
        if (request.Length == 1 || spec.Subcommands is null)
            return Allows(spec.Arity, request.Length) ? spec : throw Errors.Arity(spec.Name);
        var name = Encoding.UTF8.GetString(request[1].Span);
        return ArityOf(spec, request) is not { } arity
                ? throw new ErrorReplyException($"ERR unknown subcommand '{name}'. Try {spec.Name} HELP.")
            : Allows(arity, request.Length) ? spec
            : throw Errors.Arity($"{spec.Name}|{name}");
    }

    /// <returns>Null for an unknown subcommand.</returns>
    public static int? ArityOf(CommandSpec spec, ReadOnlySpan<Bytes> request) =>
        request.Length == 1 || spec.Subcommands is null ? spec.Arity
        : spec.Subcommands.TryGetValue(request[1].ToString().ToUpperInvariant(), out var arity) ? arity
        : null;

    public static bool Allows(int arity, int words) => arity >= 0 ? words == arity : words >= -arity;

    private static byte BucketOf(ReadOnlySpan<byte> name) =>
        (byte)(((name[0] & 31) * 29) + ((name[^1] & 31) * 7) + name.Length);

    private static (byte[], CommandSpec)[][] Index()
    {
        var buckets = All.Select(spec => (Name: Encoding.ASCII.GetBytes(spec.Name), spec))
            .ToLookup(entry => (int)BucketOf(entry.Name));
        return [.. Enumerable.Range(0, 256).Select(bucket => buckets[bucket].ToArray())];
    }

    private static ErrorReplyException Unknown(ReadOnlySpan<Bytes> request)
    {
        const int shown = 128;
        var args = "";
        for (var i = 1; i < request.Length && args.Length < shown; i++)
            args += $"'{Start(request[i], shown - args.Length)}' ";
        return new($"ERR unknown command '{Start(request[0], shown)}', with args beginning with: {args}");

        static string Start(Bytes word, int length) =>
            Encoding.UTF8.GetString(word.Span[..Math.Min(length, word.Length)]);
    }
}
