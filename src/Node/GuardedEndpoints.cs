using Failover.Node.Http;

namespace Failover.Node;

/// <summary>Application endpoints with the same access control as the node's.</summary>
internal static class GuardedEndpoints
{
    /// <summary>
    /// Maps a group with the node's access control; call it after <see cref="FailoverExtensions.MapFailover"/>. If the node has tokens, GET
    /// and HEAD require the role <c>read</c> and other methods <c>write</c>. The group rejects cross-site changes and bodies larger than
    /// <c>failover.limits.body</c>, and reports errors as problem documents.
    /// </summary>
    public static RouteGroupBuilder MapGuardedGroup(this WebApplication app, string prefix)
    {
        var settings = app.Services.GetRequiredService<NodeSettings>();
        var group = app.MapGroup(prefix);
        group.WithMetadata(new NodeEndpoint(settings.Http.BodyBytes, IsApplications: true), RequiredRole.Data);
        return group;
    }
}
