using System.Text.RegularExpressions;
using PeerPigeon.Actors;

namespace PeerPigeon.Docs.Tests;

public sealed partial class LogPageTests
{
    [Fact]
    public void Every_log_event_has_a_unique_id_and_name()
    {
        Assert.Equal(MeshLog.All.Length, MeshLog.All.Select(line => line.Id.Id).Distinct().Count());
        Assert.Equal(MeshLog.All.Length, MeshLog.All.Select(line => line.Id.Name).Distinct().Count());
        Assert.Equal(typeof(MeshLog).GetFields().Count(field => field.FieldType == typeof(LogLine)), MeshLog.All.Length);
    }

    [Fact]
    public void Reference_has_every_event_with_its_cause_and_every_warning_with_a_remedy()
    {
        LogPage.LogEvent[] events = LogPage.Read();

        Assert.Equal(
            MeshLog.All.Select(line => (line.Id.Id, line.Id.Name!, line.Template)),
            events.Where(entry => entry.Id < 2000).Select(entry => (entry.Id, entry.Name, entry.Template)));
        Assert.Distinct(events.Select(entry => entry.Id));
        Assert.DoesNotContain(events, entry => entry.Cause.Length == 0 || (entry.Level != "Information" && entry.Remedy.Length == 0));
    }

    [Fact]
    public void No_library_logs_at_information_or_above_without_an_event_id() => Assert.All(
        ((string[])["Actors", "Hub", "Transport", "Storage", "WebRtc", "AspNetCore", "Dashboard", "Cli", "Cli.Common", "Lab", "Bench"])
            .SelectMany(project => Repository.SourcesOf($"src/PeerPigeon.{project}")),
        path => Assert.False(CodeOf(path).Any(line => Bare().IsMatch(line)), $"{path} logs without a number; put the line into MeshLog"));

    // The examples in XML comments are an application's code, which needs no event ID.
    private static IEnumerable<string> CodeOf(string path) =>
        File.ReadLines(path).Where(line => !line.TrimStart().StartsWith("///", StringComparison.Ordinal));

    [GeneratedRegex(
        @"\b_?log(ger)?\.(Info|Warning|Error|LogInformation|LogWarning|LogError|LogCritical)\(",
        RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Bare();
}
