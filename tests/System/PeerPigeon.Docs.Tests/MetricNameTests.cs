using System.Text.RegularExpressions;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.Docs.Tests;

public sealed partial class MetricNameTests
{
    private const string Grafana = "docs/grafana/peerpigeon.json";

    [Theory]
    [InlineData(Grafana)]
    [InlineData("docs/operate/telemetry.md")]
    [InlineData("docs/prometheus/alerts.yml")]
    public async Task Queries_and_alerts_name_existing_metrics(string file)
    {
        // The hub writes this metric itself, without an instrument.
        HashSet<string> existing = ["peerpigeon_hub_networks"];
        foreach (MetricsPage.Metric metric in await MetricsPage.ReadAsync())
        {
            string name = metric.PrometheusName;
            existing.UnionWith(metric.Kind == "histogram" ? [$"{name}_bucket", $"{name}_sum", $"{name}_count"] : [name]);
        }

        string[] named = [.. MetricName().Matches(await File.ReadAllTextAsync(Repository.PathOf(file))).Select(match => match.Value)];

        Assert.NotEmpty(named);
        Assert.All(named, name => Assert.Contains(name, existing));
    }

    [Fact]
    public void Grafana_panels_have_distinct_ids() =>
        Assert.Distinct(JObject.Parse(File.ReadAllText(Repository.PathOf(Grafana)))["panels"]!.Select(panel => (int)panel["id"]!));

    [GeneratedRegex("peerpigeon_[a-z0-9_]+", RegexOptions.CultureInvariant, matchTimeoutMilliseconds: 1000)]
    private static partial Regex MetricName();
}
