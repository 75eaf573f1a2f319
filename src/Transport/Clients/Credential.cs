namespace Failover.Transport.Clients;

/// <summary>The permissions of a client. Each role includes those before it.</summary>
internal enum AccessRole
{
    None,
    Read,
    Write,
    Admin,
}

/// <summary>The identity that a token gives to a client of HTTP or Redis.</summary>
/// <param name="Name">Empty if the node requires no token.</param>
/// <param name="Revoked">Canceled when the token is removed, or its name or role changes.</param>
internal sealed record Credential(string Name, AccessRole Role, CancellationToken Revoked = default)
{
    public static readonly Credential Anonymous = new("", AccessRole.Admin);

    /// <summary>Explains why a request is refused.</summary>
    public string Lacks(AccessRole needed) =>
        $"this request requires the role {needed.ToString().ToLowerInvariant()}, and the token {Name} has {Role.ToString().ToLowerInvariant()}";
}
