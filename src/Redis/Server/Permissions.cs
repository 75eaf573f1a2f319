using Failover.Redis.Commands;
using Failover.Transport.Clients;

namespace Failover.Redis.Server;

/// <summary>The role that each command requires.</summary>
internal static class Permissions
{
    /// <exception cref="ErrorReplyException">The client's role does not allow the command.</exception>
    public static void Check(Credential? credential, CommandSpec spec, ReadOnlySpan<Bytes> request)
    {
        if (credential is not { Role: < AccessRole.Admin } || credential.Role >= RoleOf(spec, request))
            return;
        var command = spec.Subcommands is null || request.Length == 1 ? spec.Name : $"{spec.Name}|{request[1]}";
        throw new ErrorReplyException(
            $"NOPERM User {credential.Name} has no permissions to run the '{command.ToLowerInvariant()}' command"
        );
    }

    private static AccessRole RoleOf(CommandSpec spec, ReadOnlySpan<Bytes> request) =>
        spec.Has(Traits.Writes | Traits.RunsScript) || spec.Name is "PUBLISH" ? AccessRole.Write
        : spec.Subcommands is null || request.Length == 1 ? AccessRole.Read
        : (spec.Name, request[1].ToString().ToUpperInvariant()) switch
        {
            ("CONFIG", not "GET") or ("CLIENT", "KILL") or ("SLOWLOG", "RESET") or ("SCRIPT", "FLUSH" or "KILL") =>
                AccessRole.Admin,
            ("SCRIPT", "LOAD") => AccessRole.Write,
            _ => AccessRole.Read,
        };
}
