using System.Text;
using System.Text.RegularExpressions;
using Prometheus;

namespace Failover.Logs.Tests;

public sealed partial class MetricsTests
{
    [Theory]
    [InlineData("alerts.yml")]
    [InlineData("dashboard.json")]
    public async Task The_files_in_deploy_ask_only_for_metrics_that_the_pipeline_has(string file)
    {
        var registry = Metrics.NewCustomRegistry();
        var metrics = new LogMetrics(Metrics.WithCustomRegistry(registry));
        metrics.Waiting(0);
        metrics.Failing("store", TimeSpan.Zero);

        var known = await Text(registry);
        var asked = MetricName.Matches(await File.ReadAllTextAsync(Path.Combine("deploy", file)));

        Assert.NotEmpty(asked);
        Assert.All(asked, name => Assert.Contains($"TYPE {name.Value} ", known, StringComparison.Ordinal));
    }

    [Fact]
    public async Task How_many_wait_is_absent_while_nobody_knows()
    {
        var registry = Metrics.NewCustomRegistry();
        var metrics = new LogMetrics(Metrics.WithCustomRegistry(registry));
        Assert.DoesNotContain("\nfailover_logs_waiting ", await Text(registry), StringComparison.Ordinal);

        metrics.Waiting(7);
        Assert.Contains("\nfailover_logs_waiting 7", await Text(registry), StringComparison.Ordinal);

        metrics.Waiting(null);
        Assert.DoesNotContain("\nfailover_logs_waiting ", await Text(registry), StringComparison.Ordinal);
    }

    private static async Task<string> Text(CollectorRegistry registry)
    {
        using var text = new MemoryStream();
        await registry.CollectAndExportAsTextAsync(text);
        return Encoding.UTF8.GetString(text.ToArray());
    }

    [GeneratedRegex("failover_logs_[a-z_]+")]
    private static partial Regex MetricName { get; }
}
