using Failover.Core.Sites;

namespace Failover.Node.Configuration;

/// <param name="Follow">Addresses of the other site's data nodes.</param>
/// <param name="AuthToken">The token that those nodes require; empty if none.</param>
/// <param name="Witness">The directory that arbitrates between the sites; null if there is none.</param>
internal sealed record SiteSettings(SiteOptions Options, ImmutableArray<Uri> Follow, string AuthToken, string? Witness)
{
    public string Name => Options.Name;

    /// <returns>Null if there is only one site.</returns>
    /// <exception cref="SettingsException">A setting cannot be used.</exception>
    public static SiteSettings? Read(SettingsReader failover)
    {
        if (failover.Text("site.name").Length == 0)
            return null;
        var witness = failover.Text("site.witness");
        var isAutomatic = failover.OneOf("site.takeover", "manual", "automatic") == "automatic";
        if (isAutomatic && witness.Length == 0)
            throw new SettingsException(
                "failover.site.takeover = automatic requires failover.site.witness: without it, a site failure cannot be distinguished from a network partition"
            );
        var options = new SiteOptions
        {
            Name = failover.Name("site.name"),
            IsFirst = failover.Bool("site.first"),
            HasWitness = witness.Length > 0,
            IsAutomatic = isAutomatic,
            TakeoverAfter = failover.Duration("site.takeover-after", "1 s"),
        };
        var follow = failover.Texts("site.follow").Select(Address).ToImmutableArray();
        return follow.IsEmpty
            ? throw new SettingsException("failover.site.follow must list the HTTP addresses of the other site's nodes")
            : new SiteSettings(
                options,
                follow,
                AccessTokens.Bare(failover.Text("site.auth-token")),
                witness.Length > 0 ? Path.GetFullPath(witness) : null
            );
    }

    private static Uri Address(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var address) && address.Scheme is "http" or "https"
            ? address
            : throw new SettingsException(
                $"failover.site.follow: \"{text}\" is not an address such as http://10.0.0.1:8080"
            );
}
