namespace Failover.Client.Api;

/// <summary>The node that is installed on this machine: the default target of commands.</summary>
/// <param name="directory">Where its <c>node.conf</c> is.</param>
internal sealed class InstalledNode(string directory = "/etc/failover")
{
    public bool Exists => File.Exists(Path.Combine(directory, "node.conf"));

    /// <summary>The connection variables: the <c>NAME=value</c> lines of <c>client.env</c>, and a default endpoint.</summary>
    /// <exception cref="CommandException">The file exists, but is unreadable or malformed.</exception>
    public Dictionary<string, string> Variables()
    {
        var file = Path.Combine(directory, "client.env");
        var variables = new Dictionary<string, string> { [Endpoints.VariableName] = "http://127.0.0.1:8080" };
        foreach (var (index, line) in Read(file).Select(line => line.Trim()).Index())
        {
            if (line is "" or ['#', ..])
                continue;
            if (line.Split('=', 2) is not [[_, ..] name, var value] || name.Any(char.IsWhiteSpace))
                throw new CommandException($"{file}:{index + 1}: expected NAME=value", ExitCode.BadUsage);
            variables[name] = value is ['"', .., '"'] or ['\'', .., '\''] ? value[1..^1] : value;
        }

        return variables;
    }

    private static string[] Read(string file)
    {
        try
        {
            return File.Exists(file) ? File.ReadAllLines(file) : [];
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(
                $"cannot read {file}: {unreadable.Message} Use --endpoint, or run as another user"
            );
        }
    }
}
