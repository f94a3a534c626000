using System.Collections.Immutable;
using System.Xml;
using System.Xml.Linq;
using PeerPigeon.Hocon;
using PeerPigeon.Lab;
using PeerPigeon.Lab.Machines;
using PeerPigeon.Lab.Report;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Tests.Lab;

public sealed class LabReportTests : IDisposable
{
    private const string Nasty = "<script>alert(1)</script> & \"it's\" ]]> \u0001 \ud800 \uffff | end";

    private readonly string _directory = Directory.CreateTempSubdirectory("pigeon-reports-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void User_text_is_escaped_in_the_HTML_and_JUnit_reports()
    {
        LabReport.Write(_directory, Result(Nasty, fault: Nasty));

        string page = File.ReadAllText(Path.Combine(_directory, "report.html"));
        Assert.DoesNotContain("<script", page, StringComparison.OrdinalIgnoreCase);
        Assert.Contains("&lt;script&gt;alert(1)&lt;/script&gt; &amp; \"it's\"", page, StringComparison.Ordinal);
        Assert.Contains(@"\u0001 \ud800 \uffff", page, StringComparison.Ordinal);
        Assert.Matches("<style>[^<&]+</style>", page);

        XElement suite = XDocument.Load(Path.Combine(_directory, "junit.xml")).Root!.Element("testsuite")!;
        Assert.Contains("<script>alert(1)</script>", (string?)suite.Elements("testcase").First().Attribute("name"), StringComparison.Ordinal);
    }

    [Fact]
    public void Output_of_a_command_keeps_its_lines_and_stays_text()
    {
        LabReport.Write(_directory, Result("run <b>|*", fault: "it failed:\n<img src=x>\n```\u001b[2J"));

        Assert.Contains("✕ it failed:<pre>&lt;img src=x&gt;\n```\\u001b[2J</pre>", Read("report.html"), StringComparison.Ordinal);
        Assert.EndsWith(
            "| run \\<b>\\|\\* | 1.0 | **it failed:** |\n\n    <img src=x>\n    ```\\u001b[2J\n", Read("report.md"), StringComparison.Ordinal);
        XElement failure = XDocument.Parse(Read("junit.xml")).Descendants("failure").First();
        Assert.Equal(("it failed:", "it failed:\n<img src=x>\n```\\u001b[2J"), ((string?)failure.Attribute("message"), failure.Value));

        string Read(string name) => File.ReadAllText(Path.Combine(_directory, name)).ReplaceLineEndings("\n");
    }

    [Fact]
    public void Each_step_and_each_invariant_is_a_test_case()
    {
        XElement suite = JUnitReport.Of(Result("one", fault: "gamer-1 did not receive 'one'", "bob heard 'one' of ada more than once")).Root!.Element("testsuite")!;

        Assert.Equal(
            ["1: one: held", "2: one: failure", "3: one: skipped"],
            suite.Elements("testcase").Take(3).Select(one => $"{(string?)one.Attribute("name")}: {Verdict(one)}"));
        Assert.Equal(["failure", "failure", "skipped"], suite.Elements("testcase").Skip(3).Select(Verdict));
        Assert.Equal(("6", "3", "2", "0"), (Count("tests"), Count("failures"), Count("skipped"), Count("errors")));
        Assert.Equal("gamer-1 did not receive 'one'", (string?)suite.Descendants("failure").First().Attribute("message"));
        // JUnit XML consumers require these elements in this order.
        Assert.Equal(["properties", "testcase", "system-out", "system-err"], suite.Elements().Select(part => part.Name.LocalName).Distinct());
        Assert.Equal("2026-02-03T04:05:06", (string?)suite.Attribute("timestamp"));
        Assert.All(suite.Elements("testcase"), one => Assert.InRange(XmlConvert.ToDecimal((string)one.Attribute("time")!), 0, 2));

        string? Count(string what) => (string?)suite.Attribute(what);
        static string Verdict(XElement one) => one.Elements().SingleOrDefault()?.Name.LocalName ?? "held";
    }

    [Fact]
    public void Page_shows_step_outcomes_and_process_events()
    {
        string page = HtmlReport.Of(Result("one", fault: "nobody heard it"));

        XElement body = XDocument.Parse(page[page.IndexOf("<html", StringComparison.Ordinal)..]).Root!.Element("body")!;
        Assert.Equal("✕ Failed", body.Element("header")!.Element("p")!.Value);
        Assert.Equal(
            ["✓ passed", "✕ nobody heard it", "skipped"],
            body.Descendants("table").First().Element("tbody")!.Elements().Select(row => row.Elements().Last().Value));
        Assert.Equal(
            ["ada: starting, 0.0 s to 0.5 s", "ada: in gaming, 0.5 s to 1.0 s", "ada: suspended, 1.0 s to 1.5 s", "ada: in gaming, 1.5 s to 2.0 s"],
            body.Descendants("rect").Select(bar => bar.Value));
        Assert.Contains("ada exited unexpectedly", body.Value, StringComparison.Ordinal);
    }

    [Fact]
    public void Page_shows_cuts_the_delay_mechanism_and_other_builds()
    {
        LabResult result = Result("one", fault: "nobody heard it");
        NetworkImpairment line = new(TimeSpan.FromMilliseconds(40), TimeSpan.Zero, 0.01);
        string page = HtmlReport.Of(result with
        {
            Plan = result.Plan with { Machines = [new(1, "near", ["hub"], line), new(2, "far", ["ada"], line)] },
            ImpairmentMethod = "netem",
            Events = [
                Note(0, LabEventKind.Starts, "0.1.0"), Note(0, LabEventKind.Ready), Note(1, LabEventKind.Stopped),
                Note(0.5, LabEventKind.Cut, "near") with { Name = "far" }, Note(1, LabEventKind.Healed) with { Name = "far" }],
        });

        XElement body = XDocument.Parse(page[page.IndexOf("<html", StringComparison.Ordinal)..]).Root!.Element("body")!;
        Assert.Equal(["far: cut off from near, 0.5 s to 1.0 s", "ada, 0.1.0: running, 0.0 s to 1.0 s"], body.Descendants("rect").Select(bar => bar.Value));
        Assert.Contains("40 ms, 1 % loss", body.Value, StringComparison.Ordinal);
        Assert.Contains("Delay and loss apply in each direction, and are emulated by netem.", body.Value, StringComparison.Ordinal);
    }

    [Fact]
    public void Invariant_without_a_delivery_is_not_ticked()
    {
        LabResult result = Result("one", fault: "it failed") with { Messages = (0, 0), KeptDirectory = "/kept" };

        string page = HtmlReport.Of(result);

        Assert.Contains("– No peer receives a message twice or outside the network it was sent in. Not checked: ", page, StringComparison.Ordinal);
        Assert.DoesNotContain("Deliveries", page, StringComparison.Ordinal);
        Assert.Contains("<code>/kept</code>", page, StringComparison.Ordinal);
        Assert.NotNull(JUnitReport.Of(result).Descendants("testcase").ElementAt(3).Element("skipped"));
    }

    [Theory]
    [InlineData("hub", "hub")]
    [InlineData("p-1 p-2", "p-1 and p-2")]
    [InlineData("hub p-1 p-2 p-3 p-5 q-6 q", "hub, p-1 to p-3, p-5, q-6 and q")]
    public void Consecutive_group_members_are_shown_as_a_range(string names, string words) =>
        Assert.Equal(words, StepDescriptions.Names([.. names.Split(' ')]));

    private static LabResult Result(string text, string fault, params string[] violations)
    {
        ImmutableArray<LabStep> steps = [.. Enumerable.Repeat(new LabStep.Say(text, text, ["ada"], ["ada"]), 3)];
        LabPlan plan = new(
            text, text, HoconValue.Parse(""), [new("ada", NetworkName.Parse("gaming"), IsStrict: false, 3, "direct", KeepsState: false)], steps);
        return new(
            plan,
            [new(1, text, null, TimeSpan.Zero, TimeSpan.FromSeconds(1)), new(2, text, fault, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1))],
            violations, (1, 1), TimeSpan.FromSeconds(2))
        {
            Began = new(2026, 2, 3, 4, 5, 6, TimeSpan.Zero),
            Events = [
                Note(0, LabEventKind.Starts), Note(0.5, LabEventKind.Ready), Note(0.5, LabEventKind.Network, "gaming"), Note(1, LabEventKind.Frozen),
                Note(1.5, LabEventKind.Thawed), Note(2, LabEventKind.Lost)],
        };
    }

    private static LabEvent Note(double at, LabEventKind kind, string detail = "") => new(TimeSpan.FromSeconds(at), "ada", kind, detail);
}
