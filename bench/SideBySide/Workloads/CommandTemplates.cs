using System.Globalization;
using Failover.Fixtures;

namespace Failover.Bench.SideBySide.Workloads;

/// <summary>Expands commands in which <c>#</c> is the operation's number, <c>%</c> a scrambled one, and <c>@N</c> a value of N bytes.</summary>
internal static class CommandTemplates
{
    public const int ScrambledRange = 300_000;

    public static IEnumerable<string[]> Each(int count, string command) =>
        Enumerable.Range(0, count).Select(n => Words(command, n));

    /// <summary>Adds many elements to one collection, several with each command.</summary>
    public static IEnumerable<string[]> OneCollection(string add, int count, string element) =>
        Each(count, element)
            .Chunk(500)
            .Select(some => (string[])[.. add.Split(' '), .. some.SelectMany(words => words)]);

    /// <summary>Fills collections whose keys end in a number, each with one command.</summary>
    public static IEnumerable<string[]> ManyCollections(string add, int count, int size, string element) =>
        Each(count, $"{add}:#")
            .Select(start => (string[])[.. start, .. Each(size, element).SelectMany(words => words)]);

    public static string[] Words(string command, int n) =>
        Array.ConvertAll(command.Split(' '), word =>
            word is ['@', .. var length]
                ? Random.Shared.GetHexString(int.Parse(length, CultureInfo.InvariantCulture))
                : word.Replace("#", $"{n}", StringComparison.Ordinal)
                    .Replace("%", $"{n * 7_919L % ScrambledRange}", StringComparison.Ordinal)
        );

    /// <summary>Sends the same commands to every server, in pipelines.</summary>
    /// <exception cref="InvalidOperationException">A reply is an error.</exception>
    public static async Task Send(IEnumerable<string[]> commands, params RedisConversation[] servers)
    {
        foreach (var batch in commands.Chunk(200))
        {
            foreach (var server in servers)
                await server.SendAsync(batch);
            foreach (var (server, command) in servers.SelectMany(_ => batch, ValueTuple.Create))
            {
                if (server.Read() is ['-', ..] error)
                    throw new InvalidOperationException($"{command[0]}: {error}");
            }
        }
    }
}
