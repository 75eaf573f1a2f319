using Microsoft.Extensions.Logging;

namespace Failover.Testing;

/// <summary>Copies the warnings and errors of a node's application to the journal, such as the exception of a service.</summary>
internal sealed class JournalLogger(string node, Journal journal) : ILoggerProvider, ILogger
{
    public ILogger CreateLogger(string categoryName) => this;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        if (IsEnabled(logLevel))
            journal.Note($"{node}: {logLevel}: {formatter(state, exception)} {exception}".TrimEnd());
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void Dispose() { }
}
