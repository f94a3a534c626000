using System.Text.RegularExpressions;
using Akka.Event;
using PeerPigeon.Actors;

namespace PeerPigeon.Cli.Tests.Docs;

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
    public void Documented_table_lists_every_log_event()
    {
        string[] real = [.. MeshLog.All.Select(line => $"{line.Id.Id} {line.Id.Name} {Name(line.Level)} {string.Join(", ", Placeholder().Matches(line.Template).Select(hole => $"`{hole.Groups["name"]}`"))}")];
        string[] documented = [.. File.ReadLines(Repository.PathOf("docs/telemetry.md"))
            .Where(line => Row().IsMatch(line))
            .Select(line => line.Split('|', StringSplitOptions.TrimEntries))
            .Select(cells => $"{cells[1]} {cells[2]} {cells[3]} {cells[5]}")];

        Assert.Equal(real, documented);
    }

    [Fact]
    public void No_library_logs_at_information_or_above_without_an_event_id() => Assert.All(
        ((string[])["Actors", "Hub", "Transport", "Storage", "WebRtc", "AspNetCore", "Dashboard", "Cli", "Cli.Common", "Lab", "Bench"])
            .SelectMany(project => Repository.SourcesOf($"src/PeerPigeon.{project}")),
        path => Assert.False(Bare().IsMatch(File.ReadAllText(path)), $"{path} logs without a number; put the line into MeshLog"));

    private static string Name(LogLevel level) => level switch
    {
        LogLevel.InfoLevel => "information",
        LogLevel.WarningLevel => "warning",
        _ => "error",
    };

    [GeneratedRegex(@"\{(?<name>\w+)\}", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Placeholder();

    [GeneratedRegex(@"^\| [0-9]{4} \|", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Row();

    [GeneratedRegex(
        @"\b_?log(ger)?\.(Info|Warning|Error|LogInformation|LogWarning|LogError|LogCritical)\(",
        RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Bare();
}
