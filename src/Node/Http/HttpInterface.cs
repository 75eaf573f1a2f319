using Failover.Node.Metrics;
using Microsoft.AspNetCore.Http.Metadata;

namespace Failover.Node.Http;

/// <summary>Marks an endpoint of the node's interface.</summary>
/// <param name="MaxRequestBodySize">The server refuses more.</param>
internal sealed record NodeEndpoint(long? MaxRequestBodySize) : IRequestSizeLimitMetadata;

/// <param name="Operation">The word by which an endpoint's requests are counted.</param>
internal sealed record CountedAs(string Operation);

/// <summary>Where the interface begins: empty, or as <c>/failover</c>.</summary>
internal sealed class InterfacePath
{
    public string Value { get; set; } = "";
}

/// <summary>The services and endpoints of the node's HTTP interface.</summary>
internal static class HttpInterface
{
    /// <summary>Behind whatever the program maps itself at the same address.</summary>
    private const int LastInOrder = 1_000;

    public static IServiceCollection AddHttpInterface(this IServiceCollection services)
    {
        services.AddSingleton<InterfacePath>();
        services.AddSingleton<MetricsRegistry>().AddSingleton<RequestMetrics>().AddSingleton<EventStream>();
        services.AddSingleton<LastHour>().AddSingleton<KeyStream>();
        // With it the program adds figures of its own to /metrics.
        services.AddSingleton(provider => provider.GetRequiredService<MetricsRegistry>().Create);
        services.ConfigureHttpJsonOptions(json =>
            json.SerializerOptions.TypeInfoResolverChain.Insert(0, Documents.Default)
        );
        return services.AddOpenApi();
    }

    public static void MapHttpInterface(this WebApplication app, string path, long maxBody)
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
        var api = app.MapGroup(path).WithMetadata(new NodeEndpoint(maxBody));
        ((IEndpointConventionBuilder)api).Add(endpoint => ((RouteEndpointBuilder)endpoint).Order = LastInOrder);
        api.MapGroup("").WithTags("Keys").MapKeys();
        api.MapGroup("").WithTags("Keys").MapKeyList();
        api.MapGroup("").WithTags("State").MapState();
        api.MapGroup("").WithTags("State").MapExport();
        api.MapGroup("").WithTags("State").MapImport();
        api.MapGroup("").WithTags("Roles").MapRoles();
        api.MapGroup("").WithTags("Views").MapViews();
        api.MapGroup("").WithTags("Views").MapRoutes();
        api.MapGroup("").WithTags("Operations").MapOperations();
        api.MapGroup("").WithTags("Members").MapMembers();
        api.MapGroup("").WithTags("Members").MapNodes();
        api.MapGroup("").WithTags("Sites").MapSites();
        api.MapGet("/events", (HttpContext context, EventStream events) => events.Follow(context)).WithTags("Events");
        api.MapDashboard();
        api.MapOpenApi();
    }

    public static T CountAs<T>(this T endpoints, string operation)
        where T : IEndpointConventionBuilder => endpoints.WithMetadata(new CountedAs(operation));
}
