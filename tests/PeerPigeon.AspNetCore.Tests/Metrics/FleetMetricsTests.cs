using System.Diagnostics.Metrics;
using System.Reflection;
using PeerPigeon.Actors;
using PeerPigeon.AspNetCore.Tests.Fakes;

namespace PeerPigeon.AspNetCore.Tests.Metrics;

[Collection(NonParallelTests.Name)]
public sealed class FleetMetricsTests : IDisposable
{
    private readonly DirectoryInfo _state = Directory.CreateTempSubdirectory("pigeon-metrics-");

    public void Dispose() => _state.Delete(recursive: true);

    [Fact]
    public async Task Server_names_a_member_that_has_left()
    {
        const string Name = "e\"d\\ge", Labels = "network=\"gaming\",member=\"e\\\"d\\\\ge\"";
        await using TwoPeers peers = await TwoPeers.StartAsync(
            second: mesh => (mesh.Name, mesh.NodeType) = ("office", NodeType.Server),
            first: mesh =>
            {
                mesh.Name = Name;
                mesh.StatePath = _state.FullName;      // A member without state is forgotten when it leaves.
            });
        await peers.LinkedAsync();
        await ScrapeUntilAsync(peers, $"peerpigeon_member_online{{{Labels}}} 1\n");

        await peers.First.DisconnectAsync();
        string text = await ScrapeUntilAsync(peers, $"peerpigeon_member_online{{{Labels}}} 0\n");

        Assert.Contains($"peerpigeon_member_info{{{Labels},version=\"peerpigeon-actors/", text, StringComparison.Ordinal);
        Assert.Contains($"peerpigeon_member_last_seen_timestamp_seconds{{{Labels}}} 1", text, StringComparison.Ordinal);
        await Promtool.CheckMetricsAsync(text);
    }

    // The alert PeerPigeonMemberVanished leaves such members out.
    [Theory, InlineData(false), InlineData(true)]
    public async Task Server_marks_a_temporary_member(bool isTemporary)
    {
        const string Labels = "{network=\"gaming\",member=\"billing\"}";
        await using TwoPeers peers = await TwoPeers.StartAsync(
            second: mesh => (mesh.Name, mesh.NodeType) = ("office", NodeType.Server),
            first: mesh => (mesh.Name, mesh.IsTemporary) = ("billing", isTemporary));
        await peers.LinkedAsync();

        string text = await ScrapeUntilAsync(peers, $"peerpigeon_member_online{Labels} 1\n");

        Assert.Equal(isTemporary, text.Contains($"peerpigeon_member_temporary{Labels} 1\n", StringComparison.Ordinal));
    }

    [Fact]
    public void Every_problem_of_500_members_keeps_its_series()
    {
        using Meter meter = new("PeerPigeon.Test");
        using MetricReader reader = new();
        meter.CreateObservableGauge("peerpigeon.member.test", () => Enumerable.Range(0, 500 * 9)
            .Select(number => new Measurement<long>(1, new KeyValuePair<string, object?>("number", number))));

        Assert.Equal(500 * 9, reader.Write().Split('\n').Count(line => line.StartsWith("peerpigeon_member_test{number=", StringComparison.Ordinal)));
    }

    [Fact]
    public Task Alert_rules_pass_their_tests() => Promtool.TestRulesAsync(Repository.PathOf("docs/prometheus/alerts.test.yml"));

    [Fact]
    public void Every_kind_of_problem_has_an_alert_rule() => Assert.All(
        typeof(MeshStatus.Problem).GetFields(BindingFlags.Public | BindingFlags.Static),
        code => Assert.Contains(
            $"{{code=\"{code.GetValue(null)}\"}}", File.ReadAllText(Repository.PathOf("docs/prometheus/alerts.yml")), StringComparison.Ordinal));

    private static Task<string> ScrapeUntilAsync(TwoPeers peers, string line) => Polling.UntilAsync(
        async () => await peers.Host.Http.GetStringAsync("/metrics") is var text && text.Contains(line, StringComparison.Ordinal) ? text : null,
        TimeSpan.FromMinutes(1), line);
}
