using Microsoft.AspNetCore.Builder;

namespace Failover.MultiNode;

/// <summary>The options of a spec's formation: by default, a monitor and two data nodes.</summary>
internal sealed record FormationPlan(int Monitors = 1, int Apps = 2)
{
    public ImmutableArray<string> Settings { get; init; } = [];

    public Action<WebApplicationBuilder>? Configure { get; init; }

    public FormationPlan With(params string[] settings) => this with { Settings = Settings.AddRange(settings) };

    public TestFormationOptions ToOptions() =>
        new()
        {
            Monitors = Monitors,
            DataNodes = Apps,
            Settings = Settings,
            Configure = Configure,
        };
}
