using System.Globalization;
using System.Reflection;
using System.Runtime.InteropServices;
using System.Xml.Linq;
using PeerPigeon.Cli.Output;
using PeerPigeon.TestKit;
using static PeerPigeon.TestKit.Markup;

namespace PeerPigeon.Lab.Report;

/// <summary>Renders a lab result as a self-contained HTML page, for readers who have not seen the lab file.</summary>
internal static class HtmlReport
{
    public static string Of(LabResult result) => Page(
        $"{result.Plan.Name}: {Verdict(result.Passed)}",
        Element(
            "header",
            Element("p", Class(result.Passed ? "verdict good" : "verdict bad"), result.Passed ? "✓ Passed" : "✕ Failed"),
            Element("h1", result.Plan.Name),
            Element("p", Class("lead"), result.Plan.Description),
            Element("dl", Class("facts"), Facts(result).Select(fact => Element("div", Element("dt", fact.Name), Element("dd", fact.Value))))),
        Element(
            "section", Element("h2", "Timeline"),
            Element("div", Class("wide"), new LabTimeline(result).Draw()),
            Legend(result.Plan, result.Events, result.Networks)),
        Element("section", Element("h2", "Steps"), Steps(result)),
        result.Outcomes.Where(outcome => outcome.Seed is not null).Select(Faults),
        Element("section", Element("h2", "Invariants"), Element("ul", Class("invariants"), result.Invariants.Select(Invariant))),
        Evidence(result),
        Element("section", Element("h2", "Processes"), Processes(result.Plan)),
        result.Plan.Machines.IsEmpty ? null : Element("section", Element("h2", "Machines"), Machines(result)),
        result.Plan.Routers.IsEmpty ? null : Element("section", Element("h2", "Routers"), Routers(result.Plan)),
        Element("footer", $"{result.Began.UtcDateTime.ToString("d MMMM yyyy, HH:mm", CultureInfo.InvariantCulture)} UTC · pigeon {Version} · {RuntimeInformation.OSDescription}, {Counted.Of(Environment.ProcessorCount, "processor")}"));

    private static string Version => Assembly.GetExecutingAssembly().GetName().Version!.ToString(3);

    private static IEnumerable<(string Name, string Value)> Facts(LabResult result) =>
    [
        ("Steps passed", $"{result.Outcomes.Count(outcome => outcome.Fault is null)} of {result.Plan.Steps.Length}"),
        ("Machines", $"{Math.Max(1, result.Plan.Machines.Length)}"),
        ("Processes", $"{result.Plan.Hubs.Length + result.Plan.Peers.Length + result.Plan.Clients.Length}"),
        .. MessageFacts(result),
        ("Duration", Seconds(result.StepsDuration)),
    ];

    // Zeros would suggest that the user's programs sent nothing.
    private static IEnumerable<(string Name, string Value)> MessageFacts(LabResult result) =>
        result.Messages.Sent == 0 ? [] : [("Messages sent", $"{result.Messages.Sent}"), ("Deliveries", $"{result.Messages.Received}")];

    private static XElement Steps(LabResult result) => Table(
        ["", "step", "start", "duration", "result"],
        result.Plan.Steps.Select((step, index) => (step, result.Outcomes.ElementAtOrDefault(index))).Select(
            (pair, index) => Element(
                "tr",
                pair.Item2 is null ? Class("skipped") : null,
                Element("td", Class("number"), $"{index + 1}"),
                Element("td", StepDescriptions.Of(pair.step)),
                Element("td", Class("number"), pair.Item2 is { } begun ? Seconds(begun.At) : "–"),
                Element("td", Class("number"), pair.Item2 is { } over ? Seconds(over.Took) : "–"),
                pair.Item2 switch
                {
                    null => Element("td", "skipped"),
                    { Fault: null } => Element("td", Class("good"), "✓ passed"),
                    { Fault: { } fault } => Failure(fault.Split('\n')),
                })));

    private static XElement Faults(StepOutcome step) => Element(
        "section", Element("h2", $"Faults of step {step.Number}"),
        Table(
            ["", "kind", "fault", "start", "duration"],
            step.Injected.Select(injected => Element(
                "tr",
                Element("td", Class("number"), $"{injected.Fault.Number}"),
                Element("td", $"{injected.Fault.Kind}"),
                Element("td", injected.Fault.Description),
                Element("td", Class("number"), Seconds(injected.At)),
                Element("td", Class("number"), Seconds(injected.Took))))),
        Element("p", Class("legend"), $"--seed {step.Seed} repeats this schedule. The timing of the processes differs between runs."));

    private static XElement Failure(string[] lines) =>
        Element("td", Class("bad"), $"✕ {lines[0]}", lines.Length > 1 ? Element("pre", Lines(lines.Skip(1))) : null);

    private static XElement Invariant(LabInvariant invariant) => invariant.WhyUnchecked is { } reason
        ? Element("li", Class("skipped"), $"– {invariant.Text} Not checked: {reason}.")
        : CheckedInvariant(invariant);

    private static XElement Evidence(LabResult result) => Element(
        "section", Element("h2", "Evidence"),
        Element("p", Element("a", At("href", TimedLogs.MergedName), TimedLogs.MergedName), " has the output of all programs, with the times above."),
        result.KeptDirectory is { } kept
            ? Element("p", "Data and state are kept in ", Element("code", kept), ". They contain keys, so they are not part of this report.")
            : null);

    private static XElement CheckedInvariant(LabInvariant invariant) => Element(
        "li",
        Element("span", Class(invariant.Violations.Count == 0 ? "good" : "bad"), invariant.Violations.Count == 0 ? "✓ " : "✕ "),
        invariant.Text,
        invariant.Violations.Count == 0 ? null : Element("ul", invariant.Violations.Select(violation => Element("li", Class("bad"), violation))));

    private static XElement Processes(LabPlan plan) => Table(
        ["process", "type", "home network", "links", "strict", "keeps state"],
        [
            .. plan.Hubs.Select(hub => Row(hub.Name, "hub", "", "", "", "")),
            .. plan.Clients.Select(clients => Row(clients.Name, $"{clients.Count} clients", $"{clients.Networks} generated", "", "", "")),
            .. plan.Peers.Select(peer => peer.Program.Command is { } command
                ? Row(peer.Name, command, peer.Network.Value, "", "", YesNo(peer.KeepsState))
                : Row(
                    peer.Name, peer.NodeType?.ToText() ?? "peer", peer.Network.Value, $"{peer.MaxPeers} at most, {peer.Link}",
                    YesNo(peer.IsStrict), YesNo(peer.KeepsState))),
        ]);

    private static IEnumerable<XElement> Machines(LabResult result) =>
    [
        Table(
            ["machine", "runs", "line at the start"],
            result.Plan.Machines.Select(machine => Row(machine.Name, StepDescriptions.Names(machine.Runs), $"{machine.Impairment}"))),
        Element(
            "p", Class("legend"),
            $"Each machine is a separate network namespace.{(result.ImpairmentMethod is { } means ? $" Delay and loss apply in each direction, and are emulated by {means}." : "")}"),
    ];

    private static XElement Routers(LabPlan plan) => Table(
        ["router", "kind", "addresses", "uplink", "machines at the start"],
        plan.Routers.Select(router => Row(
            router.Name, router.KindName, router.FamilyNames, router.Uplink!.Name,
            string.Join(", ", plan.Machines.Where(machine => machine.Router == router).Select(machine => machine.Name)))));

    private static string YesNo(bool value) => value ? "yes" : "no";

    private static XElement Row(params IEnumerable<string> cells) => Element("tr", cells.Select(cell => Element("td", cell)));

    private static XElement Legend(LabPlan plan, IEnumerable<LabEvent> events, IList<string> networks) => Element(
        "p", Class("legend"),
        networks.Select(network => Sample(TimelineChart.ColorOf(network, networks), network)),
        Sample(TimelineChart.ColorOf("", networks), plan.Peers.Any(peer => peer.Program.Command is not null) ? "not in a single network" : "hub"),
        Sample("starting", "starting"),
        Sample("frozen", plan.ChangingLines.IsEmpty ? "suspended" : "suspended, or changed line"),
        plan.Machines.IsEmpty ? null : Sample("cut", "cut off"),
        Element("span", Element("b", Class("killed"), "✕ "), "killed"), Element("span", Element("b", "■ "), "exited"),
        events.Any(entry => entry is { Kind: LabEventKind.Starts, Detail.Length: > 0 }) ? Element("span", "pale: another version") : null);

    private static string Verdict(bool passed) => passed ? "passed" : "failed";

    private static string Seconds(TimeSpan time) => string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:0.0} s");
}
