using System.Globalization;
using System.Xml.Linq;
using static PeerPigeon.TestKit.Markup;

namespace PeerPigeon.Lab.Report;

/// <summary>Renders a lab result as JUnit XML, with a test case for each step and each invariant.</summary>
internal static class JUnitReport
{
    private const string Skipped = "skipped: an earlier step failed";

    public static XDocument Of(LabResult result)
    {
        XElement[] cases =
        [
            .. result.Plan.Steps.Select((step, index) => Case(result, $"{index + 1}: {step.Text}", result.Outcomes.ElementAtOrDefault(index))),
            .. result.Invariants.Select(invariant => Case(result, invariant.Text, TimeSpan.Zero, Verdict(invariant))),
        ];
        int Count(string outcome) => cases.Count(one => one.Element(outcome) is not null);
        return new(
            Element(
                "testsuites",
                Element(
                    "testsuite",
                    At("name", result.Plan.Name), At("package", "pigeon.lab"), At("id", 0),
                    At("tests", cases.Length), At("failures", Count("failure")), At("errors", 0), At("skipped", Count("skipped")),
                    At("time", Seconds(result.Took)), At("hostname", "localhost"),
                    At("timestamp", result.Began.UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ss", CultureInfo.InvariantCulture)),
                    Element("properties", Element("property", At("name", "description"), At("value", result.Plan.Description))),
                    cases,
                    Element("system-out", ""),
                    Element("system-err", ""))));
    }

    private static XElement Case(LabResult result, string name, StepOutcome? outcome) => outcome is null
        ? Case(result, name, TimeSpan.Zero, Element("skipped", At("message", Skipped)))
        : Case(result, name, outcome.Took, Failure(outcome.Fault is { } fault ? [fault] : []));

    private static XElement Case(LabResult result, string name, TimeSpan took, XElement? verdict) =>
        Element("testcase", At("classname", $"pigeon.lab.{result.Plan.Name}"), At("name", name), At("time", Seconds(took)), verdict);

    private static XElement? Verdict(LabInvariant invariant) =>
        invariant.WhyUnchecked is { } reason ? Element("skipped", At("message", $"not checked: {reason}")) : Failure(invariant.Violations);

    private static XElement? Failure(IReadOnlyList<string> faults) => faults.Count == 0 ? null
        : Element("failure", At("message", faults[0].Split('\n')[0]), At("type", "did not hold"), Lines(string.Join("; ", faults).Split('\n')));

    private static string Seconds(TimeSpan time) => time.TotalSeconds.ToString("0.000", CultureInfo.InvariantCulture);
}
