using System.Globalization;
using System.Xml.Linq;
using static PeerPigeon.TestKit.Markup;

namespace PeerPigeon.TestKit;

/// <summary>Renders a failed run as one HTML page: a chart of its peers and faults, and its last events.</summary>
internal sealed class ScenarioPage(string scenario, RunResult result, string headline, string replayCommand)
{
    private const int LastEvents = 500;
    private const int EventsNearFaults = 1500;

    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(5);

    private readonly RunJournal _journal = result.Journal;
    private readonly Failure _failure = result.Failure!;

    private readonly List<string> _networks =
        [.. result.Journal.Presences.Select(presence => presence.Network).OfType<string>().Distinct(StringComparer.Ordinal)];

    public string Render() => Page(
        $"{scenario}: failed",
        Element(
            "header",
            Element("p", Class("verdict bad"), "✕ Failed"),
            Element("h1", scenario),
            Element("p", Class("lead"), string.Create(CultureInfo.InvariantCulture, $"Seed {result.Seed}: {headline}.")),
            _failure.Details.Length == 0 ? null : Element("pre", Class("text"), Lines(_failure.Details.Split('\n')))),
        Element("section", Element("h2", "Timeline"), Element("div", Class("wide"), Chart()), Legend()),
        Element("section", Element("h2", "Faults"), Faults()),
        Element("section", Element("h2", "Replay"), Element("pre", Class("text"), replayCommand)),
        Element("section", Element("h2", "Events, the latest first"), Events()));

    private XElement Chart()
    {
        IEnumerable<TimelineRow> peers = _journal.Presences.GroupBy(presence => presence.Peer, StringComparer.Ordinal).Select(PeerRow);
        TimelineMarker failure = new(_failure.At, "✕", headline, IsBad: true);
        return new TimelineChart(_journal.End).Draw([.. result.Faults.Select(FaultRow), .. peers], [failure]);
    }

    private TimelineRow FaultRow(Fault fault)
    {
        TimelineBar bar = new(fault.Start, fault.End < _journal.End ? fault.End : _journal.End, "cut", fault.ToString(), fault.Description);
        return new TimelineRow(string.Create(CultureInfo.InvariantCulture, $"fault #{fault.Number}"), [bar], []) { IsHeading = true };
    }

    private TimelineRow PeerRow(IGrouping<string, (TimeSpan At, string Peer, string? Network)> peer)
    {
        (TimeSpan At, string Peer, string? Network)[] changes = [.. peer];
        List<TimelineBar> bars = [];
        List<TimelineEnd> ends = [];
        for (int index = 0; index < changes.Length; index++)
        {
            TimeSpan until = index + 1 < changes.Length ? changes[index + 1].At : _journal.End;
            if (changes[index].Network is { } network)
                bars.Add(new TimelineBar(changes[index].At, until, TimelineChart.ColorOf(network, _networks), $"{peer.Key}: in {network}", network));
            else
                ends.Add(new TimelineEnd(changes[index].At, IsKilled: false));
        }

        return new TimelineRow(peer.Key, bars, ends);
    }

    private XElement Legend() => Element(
        "p", Class("legend"),
        _networks.Select(network => Sample(TimelineChart.ColorOf(network, _networks), network)),
        Sample("cut", "fault"),
        Element("span", Element("b", "■ "), "crashed or stopped"));

    private XElement Faults() => result.Faults.IsEmpty
        ? Element("p", "The failure needs no fault.")
        : Element("ul", Class("invariants"), result.Faults.Select(fault => Element("li", fault.ToString())));

    private XElement[] Events()
    {
        JournalEntry[] all = [.. _journal.Entries.Where(entry => entry.Kind != JournalKind.Timer || entry.At == _failure.At)];
        int firstOfLast = Math.Max(0, all.Length - LastEvents);
        IEnumerable<JournalEntry> earlier = all.Take(firstOfLast).Where(IsNearFault).TakeLast(EventsNearFaults);
        JournalEntry[] shown = [.. earlier, .. all.Skip(firstOfLast)];
        long omitted = _journal.Dropped + all.Length - shown.Length;
        XElement table = Table(["time", "who", "event"], Enumerable.Reverse(shown).Select(EventRow));
        string note = string.Create(
            CultureInfo.InvariantCulture, $"These are the last events, and those near a fault; {omitted:#,0} others are left out.");
        return omitted == 0 ? [table] : [Element("p", Class("legend"), note), table];
    }

    private bool IsNearFault(JournalEntry entry) => result.Faults.Any(fault => entry.At >= fault.Start - Margin && entry.At <= fault.End + Margin);

    private static XElement EventRow(JournalEntry entry) => Element(
        "tr",
        entry.Kind == JournalKind.Fault ? Class("bad") : null,
        Element("td", Class("number"), VirtualTimeLogger.FormatTime(entry.At)),
        Element("td", Class("who"), entry.Subject),
        Element("td", Class("event"), entry.Text));
}
