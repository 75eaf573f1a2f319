using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace Failover.Logs.Tests;

public sealed class CircuitBreakerTests
{
    private readonly FakeTimeProvider _time = new(Events.Noon);
    private readonly Told _log = [];
    private readonly CircuitBreaker _circuit;

    public CircuitBreakerTests() => _circuit = new("events cannot be stored", _time, _log);

    [Fact]
    public async Task A_lasting_failure_is_told_once_with_the_other_sides_words_and_since_when()
    {
        for (var second = 0; second < 20; second++)
            await Fail("no rights");

        var fault = Assert.IsType<PersistentError>(_circuit.Fault);
        Assert.Equal("events cannot be stored since 2026-12-17 12:00:00Z: no rights", $"{fault}");
        Assert.Contains("no rights", Assert.Single(_log), StringComparison.Ordinal);

        await _circuit.Try(_ => Task.FromResult(true), default);

        Assert.Null(_circuit.Fault);
        Assert.Equal("Resolved: events cannot be stored", _log[^1]);
    }

    [Fact]
    public async Task A_failure_that_passes_soon_is_not_worth_a_word()
    {
        await Fail("it starts");
        await Fail("it starts");
        await _circuit.Try(_ => Task.FromResult(true), default);

        Assert.Null(_circuit.Fault);
        Assert.Empty(_log);
    }

    [Fact]
    public async Task When_it_is_another_nodes_turn_this_one_has_no_trouble_any_more()
    {
        for (var second = 0; second < 20; second++)
            await Fail("no rights");
        using var term = new CancellationTokenSource();
        await term.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            _circuit.Insist(_ => Task.FromResult(true), term.Token)
        );

        Assert.Equal((null, "closed"), (_circuit.Fault, _circuit.State));
    }

    /// <summary>Tries in vain, and lets a second pass.</summary>
    private async Task Fail(string words)
    {
        await Assert.ThrowsAsync<IOException>(() =>
            _circuit.Try<bool>(_ => throw new IOException($"{words}\nand more"), default)
        );
        _time.Advance(TimeSpan.FromSeconds(1));
    }

    private sealed class Told : List<string>, ILogger
    {
        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => Add(formatter(state, exception));

        public bool IsEnabled(LogLevel logLevel) => true;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;
    }
}
