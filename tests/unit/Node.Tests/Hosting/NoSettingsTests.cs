using System.Diagnostics;
using Failover.Node.Configuration;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Failover.Node.Tests.Hosting;

/// <summary>A start without a file or a setting, as docs/develop/service.md describes it. Every default port is a free one.</summary>
public sealed class NoSettingsTests
{
    [Fact]
    public async Task An_application_in_development_runs_as_a_single_node_formation()
    {
        // The data directory is named after the application.
        var name = $"test-{Guid.NewGuid():N}";
        var builder = WebApplication.CreateSlimBuilder(
            new WebApplicationOptions { EnvironmentName = Environments.Development, ApplicationName = name }
        );
        builder.Logging.ClearProviders();

        builder.AddFailover();

        var app = builder.Build();
        var data = new DirectoryInfo(app.Services.GetRequiredService<NodeSettings>().DataDirectory);
        Assert.Equal(name, data.Name);
        try
        {
            await app.StartAsync();
            var map = app.Services.GetRequiredService<IReplicatedMap>();
            await map.PutAsync("color", "green");

            Assert.Equal("green", (await map.GetAsync<string>("color"))?.Value);
            await app.StopAsync();
        }
        finally
        {
            await app.DisposeAsync();
            data.Delete(recursive: true);
        }
    }

    [Fact]
    public void An_application_in_production_is_told_which_setting_is_missing()
    {
        var builder = WebApplication.CreateSlimBuilder(
            new WebApplicationOptions { EnvironmentName = Environments.Production }
        );

        var refused = Assert.Throws<SettingsException>(() => builder.AddFailover());

        Assert.StartsWith("failover.node ", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_node_program_without_arguments_names_the_missing_setting()
    {
        var start = new ProcessStartInfo("dotnet", [typeof(FailoverExtensions).Assembly.Location])
        {
            RedirectStandardError = true,
            Environment = { ["DOTNET_ENVIRONMENT"] = Environments.Production },
        };
        using var node = Process.Start(start)!;
        try
        {
            await node.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(1));
        }
        finally
        {
            node.Kill();
        }

        var error = await node.StandardError.ReadToEndAsync();
        Assert.StartsWith("error: failover.node ", error, StringComparison.Ordinal);
        Assert.Equal(2, node.ExitCode);
    }
}
