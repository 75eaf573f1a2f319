using Akka.Actor;
using Akka.Event;
using Akka.Hosting.Logging;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace Failover.Node.Hosting;

/// <summary>Hands what actors log to the host's log. The category is the actor's class; the text has no second time and level.</summary>
internal sealed class ActorLog : LoggerFactoryLogger
{
    /// <summary>What remoting says with every attempt to reach a node that cannot be reached. The transport says it once.</summary>
    private static readonly string[] Repeated =
    [
        "AssociationError [",
        "Tried to associate with unreachable remote address",
        "Quarantined address [",
        "Removing receive buffers for",
    ];

    private readonly ILoggerFactory _loggers = Context
        .System.Settings.Setup.Get<LoggerFactorySetup>()
        .Value.LoggerFactory;

    protected override void Log(LogEvent log, ActorPath path)
    {
        // Remoting has said already that a connection is lost: its supervisor says it again, as an error.
        if (log.LogClass == typeof(OneForOneStrategy) && log.Cause?.GetType().Namespace == "Akka.Remote")
            return;
        var text = TextOf(log.Message).Split('\n')[0];
        if (Array.Exists(Repeated, start => text.StartsWith(start, StringComparison.Ordinal)))
            return;
        var level = log.LogLevel() switch
        {
            Akka.Event.LogLevel.DebugLevel => LogLevel.Debug,
            Akka.Event.LogLevel.InfoLevel => LogLevel.Information,
            Akka.Event.LogLevel.WarningLevel => LogLevel.Warning,
            _ => LogLevel.Error,
        };
        _loggers
            .CreateLogger(log.LogClass == typeof(DummyClassForStringSources) ? "Akka" : log.LogClass.FullName!)
            .Log(level, default, text, log.Cause, (line, _) => line);
    }

    /// <summary>
    /// Remoting puts whole exceptions into its sentences. Reading their stacks helps nobody, and takes milliseconds while a
    /// primary is replaced.
    /// </summary>
    private static string TextOf(object message) =>
        message is LogMessage text
            ? SemanticLogMessageFormatter.Instance.Format(
                text.Format,
                text.Parameters().Select(p => p is Exception e ? e.Message : p)
            )
            : $"{message}";
}
