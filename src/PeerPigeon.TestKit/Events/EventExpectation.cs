using System.Collections.Immutable;
using Akka.Actor;
using Akka.TestKit;

namespace PeerPigeon.TestKit;

/// <summary>Waits for log events in virtual time, while an action runs and after it. Those events are not printed.</summary>
/// <remarks>A given timeout is dilated. The default is <c>akka.test.filter-leeway</c>, counted from the end of the action.</remarks>
public sealed class EventExpectation
{
    private readonly TestClock _clock;
    private readonly ActorSystem _system;
    private readonly ImmutableArray<LogFilter> _filters;

    internal EventExpectation(TestClock clock, ActorSystem system, ImmutableArray<LogFilter> filters)
    {
        _clock = clock;
        _system = system;
        _filters = filters;
    }

    /// <summary>Adds another filter. Events that match any of the filters are counted.</summary>
    public EventFilters And => new(_clock, _system, _filters);

    /// <summary>Expects exactly one event.</summary>
    public void ExpectOne(Action action, CancellationToken cancellationToken = default) => Expect(1, action, cancellationToken);

    /// <summary>Expects exactly one event within the timeout.</summary>
    public void ExpectOne(TimeSpan timeout, Action action, CancellationToken cancellationToken = default) =>
        Expect(1, timeout, action, cancellationToken);

    /// <summary>Expects exactly the given number of events.</summary>
    public void Expect(int expectedCount, Action action, CancellationToken cancellationToken = default) =>
        Count(expectedCount, timeout: null, Returning(action), cancellationToken);

    /// <summary>Expects exactly the given number of events within the timeout.</summary>
    public void Expect(int expectedCount, TimeSpan timeout, Action action, CancellationToken cancellationToken = default) =>
        Count(expectedCount, timeout, Returning(action), cancellationToken);

    /// <inheritdoc cref="ExpectOne(Action, CancellationToken)" />
    public T ExpectOne<T>(Func<T> func, CancellationToken cancellationToken = default) => Count(1, timeout: null, func, cancellationToken);

    /// <inheritdoc cref="ExpectOne(TimeSpan, Action, CancellationToken)" />
    public T ExpectOne<T>(TimeSpan timeout, Func<T> func, CancellationToken cancellationToken = default) =>
        Count(1, timeout, func, cancellationToken);

    /// <inheritdoc cref="Expect(int, Action, CancellationToken)" />
    public T Expect<T>(int expectedCount, Func<T> func, CancellationToken cancellationToken = default) =>
        Count(expectedCount, timeout: null, func, cancellationToken);

    /// <inheritdoc cref="Expect(int, TimeSpan, Action, CancellationToken)" />
    public T Expect<T>(int expectedCount, TimeSpan timeout, Func<T> func, CancellationToken cancellationToken = default) =>
        Count(expectedCount, timeout, func, cancellationToken);

    /// <inheritdoc cref="ExpectOne(Action, CancellationToken)" />
    public Task ExpectOneAsync(Func<Task> actionAsync, CancellationToken cancellationToken = default) =>
        CountAsync(1, timeout: null, actionAsync, cancellationToken);

    /// <inheritdoc cref="ExpectOne(TimeSpan, Action, CancellationToken)" />
    public Task ExpectOneAsync(TimeSpan timeout, Func<Task> action, CancellationToken cancellationToken = default) =>
        CountAsync(1, timeout, action, cancellationToken);

    /// <inheritdoc cref="Expect(int, Action, CancellationToken)" />
    public Task ExpectAsync(int expectedCount, Func<Task> actionAsync, CancellationToken cancellationToken = default) =>
        CountAsync(expectedCount, timeout: null, actionAsync, cancellationToken);

    /// <inheritdoc cref="Expect(int, TimeSpan, Action, CancellationToken)" />
    public Task ExpectAsync(int expectedCount, TimeSpan timeout, Func<Task> action, CancellationToken cancellationToken = default) =>
        CountAsync(expectedCount, timeout, action, cancellationToken);

    /// <summary>Suppresses the output of matching events while the action runs.</summary>
    public void Mute(Action action, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(action);
        using EventCounter counter = Start();
        action();
    }

    /// <inheritdoc cref="Mute(Action, CancellationToken)" />
    public T Mute<T>(Func<T> func, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(func);
        using EventCounter counter = Start();
        return func();
    }

    /// <inheritdoc cref="Mute(Action, CancellationToken)" />
    public async Task MuteAsync(Func<Task> action, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(action);
        using EventCounter counter = Start();
        await action();
    }

    /// <summary>Suppresses the output of matching events until the result is disposed.</summary>
    public IUnmutableFilter Mute() => Start();

    private static Func<bool> Returning(Action action) => () =>
    {
        action();
        return true;
    };

    private EventCounter Start() => new(_system, LogFilter.Any(_filters));

    private T Count<T>(int expected, TimeSpan? timeout, Func<T> action, CancellationToken stop)
    {
        using EventCounter counter = Start();
        T result = action();
        Check(counter, expected, timeout, stop);
        return result;
    }

    private async Task CountAsync(int expected, TimeSpan? timeout, Func<Task> action, CancellationToken stop)
    {
        using EventCounter counter = Start();
        await action();
        Check(counter, expected, timeout, stop);
    }

    private void Check(EventCounter counter, int expected, TimeSpan? timeout, CancellationToken stop)
    {
        TimeSpan within = timeout is { } given ? _clock.Dilated(given) : _clock.Settings.TestEventFilterLeeway;
        // Expecting zero events has to wait for the whole timeout.
        _clock.Until(() => counter.Count > expected || (counter.Count == expected && expected > 0), within, stop);
        if (counter.Count != expected)
            _clock.Fail(
                $"expected {expected} log events within {within} after the action, but {counter.Count} arrived: "
                + $"{LogFilter.Any(_filters).Description}");
    }
}
