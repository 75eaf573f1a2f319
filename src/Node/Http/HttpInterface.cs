using Failover.Core.Memory;
using Failover.Node.Metrics;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Microsoft.OpenApi;

namespace Failover.Node.Http;

/// <summary>Marks an endpoint of the node's HTTP API.</summary>
/// <param name="MaxRequestBodySize">The server rejects larger bodies.</param>
/// <param name="IsApplications">The application has mapped it, with <see cref="GuardedEndpoints.MapGuardedGroup"/>.</param>
internal sealed record NodeEndpoint(long? MaxRequestBodySize, bool IsApplications = false) : IRequestSizeLimitMetadata;

/// <summary>Marks an operator's command, which is logged with its caller.</summary>
internal sealed record Audited;

/// <param name="Operation">The metric label for the endpoint's requests.</param>
internal sealed record CountedAs(string Operation);

/// <summary>The path prefix of the HTTP API: empty, or for example <c>/failover</c>.</summary>
internal sealed class InterfacePath
{
    public string Value { get; set; } = "";
}

/// <summary>The services and endpoints of the node's HTTP interface.</summary>
internal static class HttpInterface
{
    /// <summary>Gives precedence to the application's own routes.</summary>
    private const int LastInOrder = 1_000;

    public static IServiceCollection AddHttpInterface(this IServiceCollection services)
    {
        services.TryAddSingleton(TimeProvider.System);
        services.AddSingleton<InterfacePath>().AddSingleton<OwnListener>().AddSingleton<ReadinessCheck>();
        services.AddSingleton<AccessTokens>().AddSingleton<AccessGuard>();
        services.AddSingleton<MetricsRegistry>().AddSingleton<RequestMetrics>().AddSingleton<EventStream>();
        services.AddSingleton<MetricsHistory>().AddSingleton<KeyStream>().AddSingleton<LargeBodies>();
        services.AddSingleton<LargeResponses>().AddSingleton<DataHistory>();
        services.AddSingleton(provider =>
        {
            var settings = provider.GetRequiredService<NodeSettings>();
            return new NodeMemory(settings.Memory, new(new ProcessSlabs(settings.HugePages)));
        });
        // Lets the application add its own metrics to /metrics.
        services.AddSingleton(provider => provider.GetRequiredService<MetricsRegistry>().Create);
        JsonMetadata.AddTo(services);
        // Clients of earlier releases read OpenAPI 3.1. This comes first, so that an application's own choice overrides it.
        services.Insert(
            0,
            ServiceDescriptor.Singleton<IConfigureOptions<OpenApiOptions>>(
                new ConfigureNamedOptions<OpenApiOptions>("v1", api =>
                    api.OpenApiVersion = OpenApiSpecVersion.OpenApi3_1
                )
            )
        );
        return services.AddOpenApi();
    }

    public static RouteGroupBuilder MapHttpInterface(this WebApplication app, string path, long maxBody)
    {
        app.Services.GetRequiredService<InterfacePath>().Value = path;
        // Routing sees the same plain path for every key.
        var keys = path + KeyPath.Prefix;
        app.Use(
            (context, next) =>
            {
                if (KeyPath.TargetOf(context).StartsWith(keys, StringComparison.Ordinal))
                    context.Request.Path = keys + "key";
                return next(context);
            }
        );
        app.UseRouting();
        app.UseMiddleware<RequestMiddleware>();
        var api = app.MapGroup(path).WithMetadata(new NodeEndpoint(maxBody), RequiredRole.Operations);
        ((IEndpointConventionBuilder)api).Add(endpoint => ((RouteEndpointBuilder)endpoint).Order = LastInOrder);
        var (data, open) = (
            api.MapGroup("").WithMetadata(RequiredRole.Data),
            api.MapGroup("").WithMetadata(RequiredRole.Open)
        );
        data.MapGroup("").WithTags("Keys").MapKeys();
        data.MapGroup("").WithTags("Keys").MapKeyList();
        data.MapGroup("").WithTags("State").MapTransactions();
        data.MapGroup("").WithTags("State").MapState();
        data.MapGroup("").WithTags("State").MapExport();
        data.MapGroup("").WithTags("State").MapImport();
        data.MapGroup("").WithTags("State").MapBackupReports();
        open.MapGroup("").WithTags("Roles").MapRoles();
        api.MapGroup("").WithTags("Views").MapViews();
        api.MapGroup("").WithTags("Views").MapRoutes();
        api.MapGroup("").WithTags("Views").MapActors();
        api.MapGroup("").WithTags("Operations").MapOperations();
        api.MapGroup("").WithTags("Members").MapMembers();
        api.MapGroup("").WithTags("Members").MapNodes();
        api.MapGroup("").WithTags("Sites").MapSites();
        api.MapGet("/events", (HttpContext context, EventStream events) => events.Follow(context)).WithTags("Events");
        open.MapDashboard();
        api.MapOpenApi();
        return api;
    }

    /// <summary>The middleware that <see cref="WebApplication"/> adds by itself runs before this interface's routing, and sees no policy.</summary>
    public static void UseApplicationPolicies(this WebApplication app)
    {
        var services = app.Services.GetRequiredService<IServiceProviderIsService>();
        if (services.IsService(typeof(IAuthenticationSchemeProvider)))
            app.UseAuthentication();
        if (services.IsService(typeof(IAuthorizationHandlerProvider)))
            app.UseAuthorization();
    }

    /// <summary>Counts and logs them as operators' commands.</summary>
    public static T AsCommands<T>(this T endpoints)
        where T : IEndpointConventionBuilder => endpoints.CountAs("operate").WithMetadata(new Audited());

    public static T CountAs<T>(this T endpoints, string operation)
        where T : IEndpointConventionBuilder => endpoints.WithMetadata(new CountedAs(operation));
}
