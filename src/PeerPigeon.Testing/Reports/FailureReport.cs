using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace PeerPigeon.TestKit;

/// <summary>Explains a failed run: as the text of an exception, and as a timeline in an HTML file.</summary>
/// <param name="command">The command that runs the test or program.</param>
internal sealed partial class FailureReport(TestScenario scenario, RunResult result, string command)
{
    private const int LastEvents = 25;
    private const int MaxIds = 3;
    private const int MaxWarnings = 5;
    private const int MaxNameLength = 80;

    private const string NotRepeatable = "The failure did not recur when the seed ran again, so no faults were removed. Your code depends on "
        + "something other than the seed; set CheckDeterminism to find it.";

    private readonly Failure _failure = result.Failure!;

    public bool IsRepeatable { get; init; } = true;

    private string Headline => $"{_failure.Summary} at {VirtualTimeLogger.FormatTime(_failure.At)}";

    private string ReplayCommand => $"{command} {new Replay(result.Seed, [.. result.Faults.Select(fault => fault.Number)])}";

    // Timers tick all the time, and matter only if one has just caused the failure.
    private IEnumerable<JournalEntry> Events =>
        result.Journal.Entries.Where(entry => entry.At == _failure.At || (entry.At < _failure.At && entry.Kind != JournalKind.Timer));

    public ScenarioFailedException ToException()
    {
        string? path = TryWriteTimeline(out string? error);
        StringBuilder text = new();
        text.Append(CultureInfo.InvariantCulture, $"The scenario '{scenario.Name}' failed with seed {result.Seed}: {Headline}.\n");
        if (_failure.Details.Length > 0)
            text.Append(_failure.Details).Append('\n');
        if (!IsRepeatable)
            text.Append(NotRepeatable).Append('\n');

        text.Append(CultureInfo.InvariantCulture, $"\nFaults ({result.Faults.Length} of {result.Scheduled}):\n");
        AppendLines(text, result.Faults.Select(fault => fault.ToString()));
        AppendWarnings(text);
        AppendMentions(text);
        AppendLastEvents(text);
        text.Append("\nReplay: ").Append(ReplayCommand).Append('\n');
        text.Append("Timeline: ").Append(path ?? $"not written ({error}); set ReportDirectory");
        return new ScenarioFailedException(text.ToString(), _failure.Cause)
        {
            Seed = result.Seed,
            Faults = [.. result.Faults.Select(fault => fault.ToString())],
            TimelinePath = path,
        };
    }

    private static void AppendLines(StringBuilder text, IEnumerable<string> lines)
    {
        foreach (string line in lines.DefaultIfEmpty("none"))
            text.Append("  ").Append(line).Append('\n');
    }

    // A wrong setting is logged once, at the start, and shows only minutes later.
    private void AppendWarnings(StringBuilder text)
    {
        JournalEntry[] warnings = [.. Events.Where(IsWarning).DistinctBy(entry => Ids.Replace(entry.Text, ""), StringComparer.Ordinal)];
        if (warnings.Length == 0)
            return;
        text.Append("\nFirst warnings and errors:\n");
        AppendLines(text, warnings.Take(MaxWarnings).Select(entry => entry.ToString()));

        static bool IsWarning(JournalEntry entry) => entry.Kind == JournalKind.Log && entry.Text.Split(' ')[0] is "WARNING" or "ERROR";
    }

    // The cause of a lost order may be minutes before the failure, but its id is in the details.
    private void AppendMentions(StringBuilder text)
    {
        string[] ids = [.. Ids.Matches(_failure.Details).Select(id => id.Value).Distinct(StringComparer.Ordinal).Take(MaxIds)];
        if (ids.Length == 0 || _failure.Cause is not null || _failure.Summary == RunJournal.NotDeterministic)
            return;
        JournalEntry[] mentions = [.. Events.Where(entry => Ids.Matches(entry.Text).Any(id => ids.Contains(id.Value))).Take(LastEvents)];
        if (mentions.Length == 0)
            return;
        text.Append(CultureInfo.InvariantCulture, $"\nFirst events that mention {string.Join(", ", ids)}:\n");
        AppendLines(text, mentions.Select(entry => entry.ToString()));
    }

    // Networks do not affect each other, so if an event of one has caused the failure, those of the others would only crowd it out.
    private void AppendLastEvents(StringBuilder text)
    {
        JournalEntry[] entries = [.. Events];
        Dictionary<string, string?> homes = result.Journal.Presences.DistinctBy(presence => presence.Peer, StringComparer.Ordinal)
            .ToDictionary(presence => presence.Peer, presence => presence.Network, StringComparer.Ordinal);
        string? network = entries is [.., var last] && last.At == _failure.At ? homes.GetValueOrDefault(last.Subject) : null;
        bool isFiltered = network is not null && homes.Values.Any(home => home != network);
        IEnumerable<JournalEntry> shown = entries.Where(entry => !isFiltered || homes.GetValueOrDefault(entry.Subject, network) == network);
        text.Append(isFiltered ? $"\nLast events in '{network}':\n" : "\nLast events:\n");
        AppendLines(text, shown.TakeLast(LastEvents).Select(entry => entry.ToString()));
    }

    // A directory that cannot be written must not hide the failure itself.
    private string? TryWriteTimeline(out string? error)
    {
        string name = string.Concat(scenario.Name.Take(MaxNameLength).Select(letter => char.IsAsciiLetterOrDigit(letter) ? letter : '-'));
        try
        {
            string directory = Directory.CreateDirectory(scenario.ReportDirectory).FullName;
            string path = Path.Combine(directory, string.Create(CultureInfo.InvariantCulture, $"{name}-seed-{result.Seed}.html"));
            File.WriteAllText(path, new ScenarioPage(scenario.Name, result, Headline, ReplayCommand).Render());
            error = null;
            return path;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            error = failure.Message;
            return null;
        }
    }

    // A word with a digit in it.
    [GeneratedRegex(@"\b(?=[\w-]*\d)[\w-]+", RegexOptions.None, matchTimeoutMilliseconds: 60_000)]
    private static partial Regex Ids { get; }
}
