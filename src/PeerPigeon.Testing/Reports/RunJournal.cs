using System.Collections;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors;

namespace PeerPigeon.TestKit;

internal enum JournalKind
{
    /// <summary>An actor has received a message, or the application has sent or received one through the mesh.</summary>
    Message,

    /// <summary>An actor has received the message of one of its timers.</summary>
    Timer,

    /// <summary>The test has done something to a process, a line or a hub.</summary>
    Fault,

    /// <summary>A peer has changed its active network.</summary>
    Network,

    Log,

    Note,
}

/// <param name="Step">The number of work items that had run. It shows a difference in order between two runs whose events are equal.</param>
/// <param name="Subject">The name of the peer, service or hub.</param>
internal readonly record struct JournalEntry(TimeSpan At, long Step, JournalKind Kind, string Subject, string Text)
{
    public override string ToString() => $"{VirtualTimeLogger.FormatTime(At)} {Subject}: {Text}";
}

/// <summary>Records the events of one run by name and virtual time, for the report of a failure and to compare two runs.</summary>
/// <param name="keepsAll">Whether it keeps up to 200,000 events, instead of the last few thousand.</param>
internal sealed partial class RunJournal(TestWorld world, bool keepsAll)
{
    public const string NotDeterministic = "two runs of the seed differ";

    private const int MaxTextLength = 300;
    private const int MaxElements = 10;
    private const int MaxPresences = 100_000;

    private readonly int _capacity = keepsAll ? 200_000 : 5_000;
    private readonly Queue<JournalEntry> _entries = new();
    private readonly List<(TimeSpan At, string Peer, string? Network)> _presences = [];
    private long _steps;

    /// <summary>The latest events, the oldest first.</summary>
    public IReadOnlyCollection<JournalEntry> Entries => _entries;

    /// <summary>The number of earlier events that were dropped.</summary>
    public long Dropped { get; private set; }

    /// <summary>When each peer entered a network, or stopped running, which is a null network.</summary>
    public IReadOnlyList<(TimeSpan At, string Peer, string? Network)> Presences => _presences;

    public bool IsClosed { get; private set; }

    /// <summary>The virtual time at which it was closed.</summary>
    public TimeSpan End { get; private set; }

    /// <summary>Formats a value of the application. A record shows its members, and a collection its first elements.</summary>
    public static string Show(object? value)
    {
        try
        {
            return value switch
            {
                null => "null",
                string text => $"\"{text}\"",
                Status.Failure { Cause: MeshException error } => $"the failure {error.Code}: {error.Message}",
                Status.Failure { Cause: { } error } => $"the failure {error.GetType().Name}: {error.Message}",
                byte[] payload when Utf8.IsValid(payload) => Encoding.UTF8.GetString(payload),      // as the outbox sends a value
                IFormattable formattable => formattable.ToString(null, CultureInfo.InvariantCulture),
                ICollection { Count: <= MaxElements } few => $"[{string.Join(", ", few.Cast<object?>().Select(item => $"{item}"))}]",
                ICollection many => $"[{many.Count} elements]",
                _ => TryShowTopicMessage(value) ?? TryShowPersistenceMessage(value) ?? value.ToString() ?? "",
            };
        }
        catch (Exception error)
        {
            return $"{value!.GetType().Name} (its ToString threw {error.GetType().Name})";
        }
    }

    public void Add(JournalKind kind, string subject, string text)
    {
        if (IsClosed)
            return;
        if (_entries.Count == _capacity)
        {
            _entries.Dequeue();
            Dropped++;
        }

        // An actor's uid is random, and so would differ between two runs.
        string named = world.Names.Replace(ActorUids.Replace(text, "")).ReplaceLineEndings(" ");
        string brief = named.Length <= MaxTextLength ? named : string.Concat(named.AsSpan(0, MaxTextLength), "…");
        _entries.Enqueue(new JournalEntry(world.Runtime.Elapsed, world.Runtime.Steps, kind, subject, Markup.Text(brief)));
    }

    public void AddActorMessage(string process, IActorRef actor, object message)
    {
        // The names of these actors have a counter of the whole process.
        if (AkkaInternals.IsOfStream(actor))
            return;
        string shown = Show(message);
        Match timer = TimerEnvelope.Match(shown);
        string name = actor.Path.Name.Split('@')[0];
        if (timer.Success)
            Add(JournalKind.Timer, process, $"{name} handles the timer {timer.Groups["message"].Value}");
        else
            Add(JournalKind.Message, process, $"{name} handles {shown}");
    }

    /// <summary>Keeps all warnings and errors, and the other events of the user's own code. The mesh's would bury those.</summary>
    public void AddLog(LogEvent logged)
    {
        RuntimeTaskScheduler process = world.Runtime.CurrentProcess;
        if (logged.LogLevel() < LogLevel.WarningLevel && !process.IsApplication)
            return;
        string cause = logged.Cause is { } error ? $" ({error.GetType().Name}: {error.Message})" : "";

        // The supervisor logs the exception of an actor, under that actor's path.
        string subject = process.Name ?? ActorUids.Replace(logged.LogSource, "").Replace("akka://world", "", StringComparison.Ordinal);
        Add(JournalKind.Log, subject, $"{VirtualTimeLogger.LevelOf(logged)} {logged.Message}{cause}");
    }

    public void AddPresence(string peer, string? network)
    {
        if (!IsClosed && _presences.Count < MaxPresences)
            _presences.Add((world.Runtime.Elapsed, peer, network));
    }

    public void Close()
    {
        if (IsClosed)
            return;
        IsClosed = true;
        End = world.Runtime.Elapsed;
        _steps = world.Runtime.Steps;
    }

    /// <summary>Compares the journal of a second run of the same seed.</summary>
    /// <returns>Null if the runs are equal.</returns>
    public Failure? FindDifference(RunJournal second)
    {
        JournalEntry[] ours = [.. _entries];
        JournalEntry[] theirs = [.. second._entries];
        int index = ours.AsSpan().CommonPrefixLength(theirs);
        bool areEventsEqual = index == ours.Length && index == theirs.Length;
        if (areEventsEqual && _steps == second._steps)
            return null;

        string details = $"The first difference:\n  first run:  {Describe(ours, _steps)}\n  second run: {Describe(theirs, second._steps)}\n"
            + "Look for Guid.NewGuid, Random.Shared, DateTime.UtcNow, static state, and the order of a hash set of objects or a concurrent "
            + "dictionary. Use run.Random and peer.Time.";
        return new Failure(NotDeterministic, details, index < ours.Length ? ours[index].At : End);

        string Describe(JournalEntry[] entries, long steps) =>
            index < entries.Length ? $"{entries[index]} (step {entries[index].Step})" : $"no further event (it ends at step {steps})";
    }

    // Its own ToString lists a dozen members before the value.
    private static string? TryShowTopicMessage(object value)
    {
        Type type = value.GetType();
        if (!type.IsGenericType || type.GetGenericTypeDefinition() != typeof(TopicMessage<>))
            return null;
        object? topic = type.GetProperty(nameof(TopicMessage<>.Topic))!.GetValue(value);
        return $"'{topic}' {Show(type.GetProperty(nameof(TopicMessage<>.Value))!.GetValue(value))}";
    }

    // These have random ids, counters of the whole process and real dates, which would differ between two runs.
    private static string? TryShowPersistenceMessage(object value)
    {
        Type type = value.GetType();
        if (type.Assembly.GetName().Name != "Akka.Persistence")
            return null;
        object? persistent = type.GetProperty("Persistent")?.GetValue(value);
        object? payload = persistent?.GetType().GetProperty("Payload")?.GetValue(persistent);
        return payload is null ? type.Name : $"{type.Name} {Show(payload)}";
    }

    // Akka.NET wraps the message of an actor's timer in an internal type.
    [GeneratedRegex(@"^TimerMsg\(key=.*?, message=(?<message>.*)\)$", RegexOptions.None, matchTimeoutMilliseconds: 60_000)]
    private static partial Regex TimerEnvelope { get; }

    [GeneratedRegex(@"(?<=akka://\S+)#\d+", RegexOptions.None, matchTimeoutMilliseconds: 60_000)]
    private static partial Regex ActorUids { get; }
}
