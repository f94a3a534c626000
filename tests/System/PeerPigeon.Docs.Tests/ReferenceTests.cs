namespace PeerPigeon.Docs.Tests;

public sealed class ReferenceTests
{
    [Fact]
    public void Settings_reference_is_current() => SettingsPage.Write().AssertCurrent("docs/reference/settings.md");

    [Fact]
    public void Command_line_reference_is_current() => CliPage.Write().AssertCurrent("docs/reference/cli.md");

    [Fact]
    public async Task OpenAPI_file_is_current() => GeneratedPage.AssertCurrent("docs/reference/openapi.json", await OpenApiFile.ReadAsync());

    [Fact]
    public void Error_reference_is_current() => ErrorsPage.Write().AssertCurrent("docs/reference/errors.md");

    [Fact]
    public async Task Metrics_reference_is_current() => (await MetricsPage.WriteAsync()).AssertCurrent("docs/reference/metrics.md");

    [Fact]
    public void Log_event_reference_is_current() => LogPage.Write().AssertCurrent("docs/reference/log-events.md");
}
