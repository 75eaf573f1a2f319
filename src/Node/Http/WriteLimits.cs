using Failover.Core.Store;

namespace Failover.Node.Http;

/// <summary>Applies the HTTP API's size limits to writes that arrive in another way. A backup of larger data could not be restored.</summary>
internal static class WriteLimits
{
    /// <exception cref="ProblemException">A key is empty, or the command exceeds a limit.</exception>
    public static Command Checked(this HttpSettings limits, Command command)
    {
        ImmutableArray<KeyValuePair<Bytes, Bytes>> entries = command switch
        {
            Command.Put put => [new(put.Key, put.Value)],
            Command.Update update => update.Entries,
            _ => [],
        };
        var most = limits.UpdateEntries;
        if (entries.Length > most)
            throw new ProblemException(
                Problem.TooLarge("update-entries", most, $"the update has more than {most} entries")
            );
        foreach (var (key, json) in entries)
        {
            KeyPath.Check(key.ToString(), limits.KeyBytes);
            if (json.Length > limits.ValueBytes)
                throw new ProblemException(
                    Problem.TooLarge(
                        "value",
                        limits.ValueBytes,
                        $"the value of {key} is larger than {limits.ValueBytes} bytes"
                    )
                );
        }

        return command;
    }
}
