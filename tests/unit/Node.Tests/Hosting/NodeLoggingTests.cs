using Failover.Node.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;
using Microsoft.Extensions.Options;

namespace Failover.Node.Tests.Hosting;

public sealed class NodeLoggingTests
{
    [Theory]
    [InlineData("HH:mm:ss.fff ", false)]
    [InlineData(
        "O",
        true,
        "--Logging:Console:FormatterOptions:TimestampFormat=O",
        "--Logging:LogLevel:Microsoft=Debug"
    )]
    public async Task The_standard_settings_override_the_defaults(
        string timestamp,
        bool logsFramework,
        params string[] arguments
    )
    {
        var builder = WebApplication.CreateSlimBuilder(arguments);
        builder.AddNodeLogging();
        await using var app = builder.Build();

        var format = app.Services.GetRequiredService<IOptions<SimpleConsoleFormatterOptions>>().Value;
        var framework = app.Services.GetRequiredService<ILoggerFactory>().CreateLogger("Microsoft.AspNetCore");

        Assert.Equal((true, timestamp), (format.SingleLine, format.TimestampFormat));
        Assert.Equal(logsFramework, framework.IsEnabled(LogLevel.Information));
    }
}
