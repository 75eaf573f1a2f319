using Akka.Hosting;

namespace Failover.Node.Configuration;

/// <summary>The application's container. It is also the node's, unless the application has no web server.</summary>
internal sealed record ApplicationServices(IServiceProvider Provider)
{
    /// <summary>The application has called <c>AddAkka</c>.</summary>
    public bool HasActorSystem =>
        Provider.GetService<IServiceProviderIsService>()?.IsService(typeof(AkkaConfigurationBuilder)) == true;
}
