namespace PeerPigeon.Docs.Tests;

public sealed class ReferenceTests
{
    [Fact]
    public void Settings_reference_is_current() => SettingsPage.Write().AssertCurrent("docs/reference/settings.md");

    [Fact]
    public void Command_line_reference_is_current() => CliPage.Write().AssertCurrent("docs/reference/cli.md");

    [Fact]
    public async Task Http_api_reference_is_current() => (await HttpApiPage.WriteAsync()).AssertCurrent("docs/reference/http-api.md");

    [Fact]
    public async Task Metrics_reference_is_current() => (await MetricsPage.WriteAsync()).AssertCurrent("docs/reference/metrics.md");

    [Fact]
    public void Log_event_reference_is_current() => LogPage.Write().AssertCurrent("docs/reference/log-events.md");
}
