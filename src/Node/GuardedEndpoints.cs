using Failover.Node.Http;

namespace Failover.Node;

/// <summary>Endpoints of the program's own that are guarded as the node's are.</summary>
internal static class GuardedEndpoints
{
    /// <summary>
    /// Maps a group with the node's access control; call it after <see cref="FailoverExtensions.MapFailover"/>. If the node has tokens,
    /// GET and HEAD require the role <c>read</c> and other methods <c>write</c>. The group refuses pages of other sites and bodies
    /// larger than <c>failover.limits.body</c>, and answers errors with problem documents.
    /// </summary>
    public static RouteGroupBuilder MapGuardedGroup(this WebApplication app, string prefix)
    {
        var settings = app.Services.GetRequiredService<NodeSettings>();
        var group = app.MapGroup(prefix);
        group.WithMetadata(new NodeEndpoint(settings.Http.BodyBytes, IsApplications: true), RequiredRole.Data);
        return group;
    }
}
