using Akka.Actor;
using Akka.DependencyInjection;
using Akka.Hosting;
using Failover.Node.Hosting;
using Failover.Node.Http;

namespace Failover.Node;

/// <summary>Makes a web application a node of a formation.</summary>
public static class FailoverExtensions
{
    /// <summary>Adds the node: it starts before the services that are added later, and ends after them.</summary>
    /// <remarks>
    /// The application's own settings below <c>failover</c> and <c>akka</c> counts over the file: in
    /// <c>appsettings.json</c>, as <c>failover__node=app1</c> in the environment, as <c>--failover:node=app1</c> on the command line.
    /// </remarks>
    /// <param name="builder">The application's.</param>
    /// <param name="file">
    /// HOCON settings; <c>hocon/reference.conf</c> describes them. Without a file, and with no <c>failover.node</c> elsewhere, a program that
    /// runs in the environment <c>Development</c> is a formation of one node.
    /// </param>
    /// <param name="settings">Further ones as <c>key=value</c>, which count over all others.</param>
    /// <exception cref="SettingsException">A setting cannot be used.</exception>
    public static WebApplicationBuilder AddFailover(
        this WebApplicationBuilder builder,
        string? file = null,
        params IEnumerable<string> settings
    )
    {
        builder.Services.AddNode(new EmbeddedSettings(builder, file, [.. settings])).AddApplicationServices();
        return builder;
    }

    /// <summary>Adds a service that runs on the primary, and nowhere else.</summary>
    /// <typeparam name="T">Registered as scoped, unless it is registered already.</typeparam>
    public static WebApplicationBuilder AddPrimaryService<T>(this WebApplicationBuilder builder)
        where T : class, IPrimaryService
    {
        HostBuilderExtensions.AddPrimaryService<T>(builder);
        return builder;
    }

    /// <summary>Adds a service with a lease of its own: it runs on one node, whichever others run elsewhere, and moves alone.</summary>
    /// <param name="builder">The program.</param>
    /// <param name="lease">
    /// A name, the same on all nodes. It falls into one of <c>failover.partitions</c>, and the service runs on that one's primary. Names in
    /// the same partition move together.
    /// </param>
    /// <typeparam name="T">Registered as scoped, unless it is registered already. May be added for several leases.</typeparam>
    public static WebApplicationBuilder AddPrimaryService<T>(this WebApplicationBuilder builder, string lease)
        where T : class, IPrimaryService
    {
        HostBuilderExtensions.AddPrimaryService<T>(builder, lease);
        return builder;
    }

    /// <summary>
    /// Adds an actor that runs on one node, as a cluster singleton does, and on every node a proxy, which <see cref="IRequiredActor{TActor}"/>
    /// and <see cref="IActorRegistry"/> find. The actor has a lease of its own, as a service with a name has.
    /// </summary>
    /// <param name="builder">The program.</param>
    /// <param name="name">The actor's and its lease's, the same on all nodes.</param>
    /// <param name="props">Called at the start of each term. The actor may have the <see cref="PrimaryTerm"/>.</param>
    /// <typeparam name="TKey">By which the proxy is found: the actor's type, or any other.</typeparam>
    public static WebApplicationBuilder AddPrimaryActor<TKey>(
        this WebApplicationBuilder builder,
        string name,
        Func<ActorSystem, IActorRegistry, IDependencyResolver, PrimaryTerm, Props> props
    )
    {
        HostBuilderExtensions.AddPrimaryActor<TKey>(builder, name, props);
        return builder;
    }

    /// <summary>Adds a check that fails while something is wrong with this node, as <c>GET /health</c> does. A standby is as healthy as the primary.</summary>
    public static IHealthChecksBuilder AddFailover(this IHealthChecksBuilder checks) =>
        checks.AddCheck<NodeHealthCheck>("failover");

    /// <summary>Serves the node's HTTP interface and its dashboard. Where the program has a route of its own, that one answers.</summary>
    public static WebApplication MapFailover(this WebApplication app) => app.MapFailover("");

    /// <summary>Serves all of it below a path: with <c>/failover</c> the dashboard is there, and a key at <c>/failover/kv-store/v1/kv/KEY</c>.</summary>
    /// <param name="app">The application.</param>
    /// <param name="path">The same on all nodes. Clients write it behind the address of a node.</param>
    public static WebApplication MapFailover(this WebApplication app, string path)
    {
        MapInterface(app, path);
        return app;
    }

    /// <summary>
    /// As <see cref="MapFailover(WebApplication, string)"/>, but returns the endpoints, for conventions such as
    /// <c>RequireAuthorization()</c>. It adds routing, authentication and authorization to the pipeline at this point.
    /// </summary>
    /// <param name="app">The application.</param>
    /// <param name="path">The same on all nodes.</param>
    public static IEndpointConventionBuilder MapFailoverEndpoints(this WebApplication app, string path = "")
    {
        var endpoints = MapInterface(app, path);
        app.UseApplicationPolicies();
        return endpoints;
    }

    private static RouteGroupBuilder MapInterface(WebApplication app, string path)
    {
        var begins = path.TrimEnd('/');
        if (begins is not ("" or ['/', ..]))
            throw new ArgumentException($"the path must start with a slash: '{path}'", nameof(path));
        return app.MapHttpInterface(begins, app.Services.GetRequiredService<NodeSettings>().Http.BodyBytes);
    }
}
