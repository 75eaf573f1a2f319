using Failover.Core.Store;

namespace Failover.Node.Http;

/// <summary>Checks writes that are already parsed.</summary>
internal static class WriteLimits
{
    /// <exception cref="ProblemException">The command changes the formation's own state, and the caller is no administrator.</exception>
    public static void CheckRole(Command command, HttpContext? caller)
    {
        if (ReservedKeys.NeedsAdmin(command) && caller?.Features.Get<Credential>() is not { Role: AccessRole.Admin })
            throw new ProblemException(
                new Problem(
                    403,
                    "forbidden",
                    "the key holds the formation's own state: changing it requires the role admin"
                )
            );
    }

    /// <summary>Applies the HTTP API's size limits to a write that arrives in another way. A backup of larger data could not be restored.</summary>
    /// <exception cref="ProblemException">A key is empty, or the command exceeds a limit.</exception>
    public static Command Checked(this HttpSettings limits, Command command)
    {
        ImmutableArray<KeyValuePair<Bytes, Bytes>> entries = command switch
        {
            Command.Put put => [new(put.Key, put.Value)],
            Command.Update update => update.Entries,
            _ => [],
        };
        var max = limits.UpdateEntries;
        if (entries.Length > max)
            throw new ProblemException(
                Problem.TooLarge("update-entries", max, $"the update has more than {max} entries")
            );
        foreach (var (key, json) in entries)
        {
            KeyPath.Check(key.ToString(), limits.KeyBytes);
            limits.CheckValue(key, json);
        }

        return command;
    }

    /// <exception cref="ProblemException">The value exceeds the limit.</exception>
    public static void CheckValue(this HttpSettings limits, Bytes key, Bytes json)
    {
        if (json.Length > limits.ValueBytes)
            throw new ProblemException(
                Problem.TooLarge(
                    "value",
                    limits.ValueBytes,
                    $"the value of {key} is larger than {limits.ValueBytes} bytes"
                )
            );
    }
}
