using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Event;
using Akka.Hosting.Logging;
using Akka.Remote;
using Failover.Node.Hosting;
using Microsoft.Extensions.Logging;

namespace Failover.Node.Tests.Hosting;

public sealed class ActorLogTests : IDisposable
{
    private readonly Lines _lines = new();
    private readonly ILoggerFactory _loggers;
    private readonly ActorSystem _system;

    public ActorLogTests()
    {
        _loggers = LoggerFactory.Create(logging => logging.AddProvider(_lines));
        var config = $"akka.loggers = [\"{typeof(ActorLog).AssemblyQualifiedName}\"]";
        _system = ActorSystem.Create(
            "log",
            ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(config), new LoggerFactorySetup(_loggers))
        );
    }

    [Fact]
    public void A_lost_connection_is_said_once_and_without_its_stack_and_a_quarantine_is_not_left_out()
    {
        var lost = new RemoteTransportException("Disassociated", new TimeoutException("late"));

        _system.EventStream.Publish(new Error(lost, "remoting", typeof(OneForOneStrategy), "Disassociated"));
        Logging.GetLogger(_system, typeof(ActorLogTests)).Warning("connection lost: [{0}]", lost);
        Logging
            .GetLogger(_system, typeof(ActorLogTests))
            .Info("Quarantined address [{0}] is still unreachable", "app1");
        _system.EventStream.Publish(new Error(lost, "remoting", typeof(ActorLogTests), "quarantined\n  at its stack"));

        Assert.Equal("connection lost: [Disassociated]", _lines.Next());
        Assert.Equal("quarantined", _lines.Next());
    }

    [Fact]
    public void Places_in_a_sentence_may_have_names()
    {
        Logging.GetLogger(_system, typeof(ActorLogTests)).Info("{Node} leaves with {Code}", "app1", 0);

        Assert.Equal("app1 leaves with 0", _lines.Next());
    }

    public void Dispose()
    {
        _system.Dispose();
        _loggers.Dispose();
    }

    /// <summary>The log of this test.</summary>
    private sealed class Lines : ILoggerProvider, ILogger
    {
        private readonly BlockingCollection<string> _written = [];

        public string Next() =>
            _written.TryTake(out var line, TimeSpan.FromSeconds(30)) ? line : throw new TimeoutException("no line");

        public ILogger CreateLogger(string categoryName) =>
            categoryName.Contains("ActorLogTests") || categoryName.Contains("OneForOne")
                ? this
                : Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(Microsoft.Extensions.Logging.LogLevel logLevel) => true;

        public void Log<TState>(
            Microsoft.Extensions.Logging.LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => _written.Add(formatter(state, exception));

        public void Dispose() { }
    }
}
