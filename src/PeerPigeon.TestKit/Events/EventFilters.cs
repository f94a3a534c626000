using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Event;

namespace PeerPigeon.TestKit;

/// <summary>Creates filters that select log events of an actor system. Of message, start and contains, only the first one given is used.</summary>
/// <remarks>
/// A source is an actor's full path, a suffix of that path, or the name of another log source. Events of a disabled log level cannot be expected.
/// </remarks>
[SuppressMessage("Naming", "CA1720", Justification = "the names of Akka.TestKit")]
public sealed class EventFilters
{
    private readonly TestClock _clock;
    private readonly ActorSystem _system;
    private readonly ImmutableArray<LogFilter> _others;

    internal EventFilters(TestClock clock, ActorSystem system, ImmutableArray<LogFilter>? others = null)
    {
        _clock = clock;
        _system = system;
        _others = others ?? [];
    }

    /// <summary>Matches errors caused by an exception of the given type. The text may match the log message or the exception's message.</summary>
    public EventExpectation Exception<TException>(string? message = null, string? start = null, string? contains = null, string? source = null)
        where TException : Exception => Exception(typeof(TException), message, start, contains, source);

    /// <inheritdoc cref="Exception{TException}(string, string, string, string)" />
    public EventExpectation Exception<TException>(Regex pattern, string? source = null)
        where TException : Exception => Exception(typeof(TException), pattern, source);

    /// <summary>Matches errors caused by an exception of the given type. The text may match the log message or the exception's message.</summary>
    /// <param name="exceptionType">The exception type. Derived types also match.</param>
    /// <param name="message">The whole text.</param>
    /// <param name="start">The beginning of the text.</param>
    /// <param name="contains">A part of the text.</param>
    /// <param name="source">The log source.</param>
    /// <param name="checkInnerExceptions">Whether inner exceptions may match too.</param>
    public EventExpectation Exception(
        Type exceptionType, string? message = null, string? start = null, string? contains = null, string? source = null,
        bool checkInnerExceptions = false) =>
        Exception(exceptionType, TextMatcher.Of(message, start, contains), source, checkInnerExceptions);

    /// <inheritdoc cref="Exception(Type, string, string, string, string, bool)" />
    public EventExpectation Exception(Type exceptionType, Regex pattern, string? source = null, bool checkInnerExceptions = false) =>
        Exception(exceptionType, TextMatcher.Of(pattern), source, checkInnerExceptions);

    private EventExpectation Exception(Type type, TextMatcher text, string? source, bool inner)
    {
        ArgumentNullException.ThrowIfNull(type);
        TextMatcher from = TextMatcher.Source(source);
        return Apply($"error with {type.Name}{text.Description}{from.Description}", logEvent =>
            logEvent is Error && from.Matches(logEvent.LogSource) && Causes(logEvent.Cause, inner).Any(cause => Matches(cause, logEvent)));

        bool Matches(Exception cause, LogEvent logEvent) =>
            type.IsInstanceOfType(cause) && (text.Matches(cause.Message) || text.Matches(Text(logEvent)));
    }

    private static IEnumerable<Exception> Causes(Exception? cause, bool inner)
    {
        for (; cause is not null; cause = inner ? cause.InnerException : null)
            yield return cause;
    }

    /// <summary>Matches log events at the error level.</summary>
    public EventExpectation Error(string? message = null, string? start = null, string? contains = null, string? source = null) =>
        Level<Error>("error", TextMatcher.Of(message, start, contains), source);

    /// <inheritdoc cref="Error(string, string, string, string)" />
    public EventExpectation Error(Regex pattern, string? source = null) => Level<Error>("error", TextMatcher.Of(pattern), source);

    /// <summary>Matches log events at the warning level.</summary>
    public EventExpectation Warning(string? message = null, string? start = null, string? contains = null, string? source = null) =>
        Level<Warning>("warning", TextMatcher.Of(message, start, contains), source);

    /// <inheritdoc cref="Warning(string, string, string, string)" />
    public EventExpectation Warning(Regex pattern, string? source = null) => Level<Warning>("warning", TextMatcher.Of(pattern), source);

    /// <summary>Matches log events at the info level.</summary>
    public EventExpectation Info(string? message = null, string? start = null, string? contains = null, string? source = null) =>
        Level<Info>("info", TextMatcher.Of(message, start, contains), source);

    /// <inheritdoc cref="Info(string, string, string, string)" />
    public EventExpectation Info(Regex pattern, string? source = null) => Level<Info>("info", TextMatcher.Of(pattern), source);

    /// <summary>Matches log events at the debug level.</summary>
    public EventExpectation Debug(string? message = null, string? start = null, string? contains = null, string? source = null) =>
        Level<Debug>("debug", TextMatcher.Of(message, start, contains), source);

    /// <inheritdoc cref="Debug(string, string, string, string)" />
    public EventExpectation Debug(Regex pattern, string? source = null) => Level<Debug>("debug", TextMatcher.Of(pattern), source);

    /// <summary>Matches log events at the given level.</summary>
    public EventExpectation ForLogLevel(
        LogLevel logLevel, string? message = null, string? start = null, string? contains = null, string? source = null) =>
        ForLogLevel(logLevel, TextMatcher.Of(message, start, contains), source);

    /// <inheritdoc cref="ForLogLevel(LogLevel, string, string, string, string)" />
    public EventExpectation ForLogLevel(LogLevel logLevel, Regex pattern, string? source = null) =>
        ForLogLevel(logLevel, TextMatcher.Of(pattern), source);

    private EventExpectation ForLogLevel(LogLevel logLevel, TextMatcher text, string? source)
    {
        TextMatcher from = TextMatcher.Source(source);
        return Apply($"{logLevel}{text.Description}{from.Description}", logEvent =>
            logEvent.LogLevel() == logLevel && from.Matches(logEvent.LogSource) && text.Matches(Text(logEvent)));
    }

    private EventExpectation Level<TLogEvent>(string name, TextMatcher text, string? source)
        where TLogEvent : LogEvent
    {
        TextMatcher from = TextMatcher.Source(source);
        return Apply($"{name}{text.Description}{from.Description}", logEvent =>
            logEvent is TLogEvent && from.Matches(logEvent.LogSource) && text.Matches(Text(logEvent)));
    }

    /// <summary>Matches all dead letters.</summary>
    public EventExpectation DeadLetter() => DeadLetter(typeof(object), static _ => true, source: null);

    /// <summary>Matches dead letters whose message has the given type.</summary>
    public EventExpectation DeadLetter<TMessage>(string? source = null) => DeadLetter(typeof(TMessage), static _ => true, source);

    /// <summary>Matches dead letters whose message has the given type and satisfies a predicate.</summary>
    public EventExpectation DeadLetter<TMessage>(Func<TMessage, bool> isMatch, string? source = null) =>
        DeadLetter(typeof(TMessage), message => isMatch((TMessage)message), source);

    /// <summary>Matches dead letters whose message has the given type.</summary>
    public EventExpectation DeadLetter(Type type, string? source = null) => DeadLetter(type, static _ => true, source);

    /// <summary>Matches dead letters whose message has the given type and satisfies a predicate.</summary>
    public EventExpectation DeadLetter(Type type, Func<object, bool> isMatch, string? source = null)
    {
        ArgumentNullException.ThrowIfNull(type);
        TextMatcher from = TextMatcher.Source(source);
        return Apply($"dead letter of {type.Name}{from.Description}", logEvent =>
            logEvent.Message is DeadLetter letter && Matches(letter.Message) && from.Matches(logEvent.LogSource));

        bool Matches(object message) => type.IsInstanceOfType(message) && isMatch(message);
    }

    /// <summary>Matches log events that satisfy a predicate.</summary>
    public EventExpectation Custom(Predicate<LogEvent> predicate) => Apply("custom filter", logEvent => predicate(logEvent));

    /// <summary>Matches log events of the given type that satisfy a predicate.</summary>
    public EventExpectation Custom<TLogEvent>(Predicate<TLogEvent> predicate)
        where TLogEvent : LogEvent => Apply(
            $"custom filter of {typeof(TLogEvent).Name}", logEvent => logEvent is TLogEvent typed && predicate(typed));

    private EventExpectation Apply(string description, Func<LogEvent, bool> matches) =>
        new(_clock, _system, _others.Add(new LogFilter(description, matches)));

    private static string Text(LogEvent logEvent) => logEvent.Message?.ToString() ?? "";
}
