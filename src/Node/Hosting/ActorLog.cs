using Akka.Actor;
using Akka.Event;
using Akka.Hosting.Logging;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace Failover.Node.Hosting;

/// <summary>Forwards actor logs to the host's logger, with the actor's class as category, and no duplicate timestamp or level.</summary>
internal sealed class ActorLog : LoggerFactoryLogger
{
    /// <summary>Remoting logs these for every attempt to connect to an unreachable node. The transport logs that once.</summary>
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
        // Remoting has already logged the lost connection, and its supervisor repeats that as an error.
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
    /// Remoting formats whole exceptions into its messages. The stack traces are useless, and rendering them adds milliseconds to a
    /// failover.
    /// </summary>
    private static string TextOf(object message) =>
        message is LogMessage text
            ? SemanticLogMessageFormatter.Instance.Format(
                text.Format,
                text.Parameters().Select(p => p is Exception e ? e.Message : p)
            )
            : $"{message}";
}
