using Microsoft.Extensions.Logging.Console;

namespace Failover.Node.Hosting;

/// <summary>The log of the node programs. The standard <c>Logging</c> settings override each of these defaults.</summary>
internal static class NodeLogging
{
    public static void AddNodeLogging(this WebApplicationBuilder builder)
    {
        var logging = builder.Configuration.GetSection("Logging");
        logging["LogLevel:Microsoft"] ??= "Warning";
        // Otherwise ASP.NET Core creates an Activity for each request, only for logging.
        logging["LogLevel:Microsoft.AspNetCore.Hosting.Diagnostics"] ??= "None";
        // A failed start is reported on standard error, in one line.
        logging["LogLevel:Microsoft.Extensions.Hosting.Internal.Host"] ??= "None";

        var format = logging["Console:FormatterName"] ?? ConsoleFormatterNames.Simple;
        var options = logging.GetSection("Console:FormatterOptions");
        options["SingleLine"] ??= "true";
        if (format.Equals(ConsoleFormatterNames.Json, StringComparison.OrdinalIgnoreCase))
        {
            options["TimestampFormat"] ??= "yyyy-MM-dd'T'HH:mm:ss.fffzzz";
            options["UseUtcTimestamp"] ??= "true";
        }
        // The journal has timestamps of its own.
        else if (!format.Equals(ConsoleFormatterNames.Systemd, StringComparison.OrdinalIgnoreCase))
        {
            options["TimestampFormat"] ??= "HH:mm:ss.fff ";
        }

        // The slim builder selects the simple format whatever the settings say.
        builder.Logging.AddConsole(console => console.FormatterName = format);
    }
}
