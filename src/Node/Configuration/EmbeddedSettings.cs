namespace Failover.Node.Configuration;

/// <summary>The settings of an embedded node.</summary>
/// <remarks>
/// The <c>akka</c> section of the host's configuration belongs to the application's own actor system if it has one, and otherwise to the
/// node. <c>AddAkka</c> may be called later, so both variants are kept until the container is built.
/// </remarks>
internal sealed class EmbeddedSettings
{
    private readonly Lazy<NodeSettings> _alone;
    private readonly Lazy<NodeSettings> _besideAkka;

    /// <exception cref="SettingsException">Neither variant is valid.</exception>
    public EmbeddedSettings(IHostApplicationBuilder builder, string? file, string[] settings)
    {
        _alone = Reading([.. HostSettings.In(builder.Configuration), .. settings]);
        _besideAkka = builder.Configuration.GetSection("akka").Exists()
            ? Reading([.. HostSettings.In(builder.Configuration, withAkka: false), .. settings])
            : _alone;
        HasDns = (IsValid(_besideAkka) ? _besideAkka : _alone).Value.DnsPort > 0;

        Lazy<NodeSettings> Reading(string[] given) =>
            new(() =>
            {
                var config = ConfigurationLoader.Load(file, given);
                IsForDevelopment =
                    file is null
                    && builder.Environment.IsDevelopment()
                    && config.GetString("failover.node") is null or "";
                return NodeSettings.From(
                    IsForDevelopment
                        ? ConfigurationLoader.Load(null, DeveloperSettings.For(builder.Environment).Concat(given))
                        : config
                );
            });
    }

    public bool HasDns { get; }

    /// <summary>No settings were given, so the node runs as a single-node formation.</summary>
    public bool IsForDevelopment { get; private set; }

    /// <exception cref="SettingsException">The settings are invalid, or would leave the node open to the network.</exception>
    public NodeSettings For(ApplicationServices application)
    {
        var settings = (application.HasActorSystem ? _besideAkka : _alone).Value;
        NetworkExposure.Check(settings);
        return settings;
    }

    private static bool IsValid(Lazy<NodeSettings> reading)
    {
        try
        {
            return reading.Value is not null;
        }
        catch (SettingsException)
        {
            return false;
        }
    }
}
