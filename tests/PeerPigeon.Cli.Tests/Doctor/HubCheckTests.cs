using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using PeerPigeon.Cli.Doctor;

namespace PeerPigeon.Cli.Tests.Doctor;

[Trait("Tier", "Commit")]
public class HubCheckTests
{
    [Fact]
    public async Task Hub_check_keeps_the_path_prefix_of_the_URL()
    {
        await using WebApplication proxy = await StartAsync(tls: false);

        IReadOnlyList<Finding> found = await FindAsync(new(new(proxy.Urls.First()), "/p2p/"));

        Assert.Equal((Severity.Ok, $"{proxy.Urls.First()}/p2p/health: healthy, 3 sessions, 1 network"), (found[0].Severity, found[0].Message));
        Assert.Contains("/p2p/ answered 404 instead of opening a WebSocket; check the path", found[^1].Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Every_finding_names_a_certificate_that_is_not_trusted()
    {
        await using WebApplication hub = await StartAsync(tls: true);

        IReadOnlyList<Finding> found = await FindAsync(new(hub.Urls.First()));

        Assert.Equal(["hub", "session"], found.Select(finding => finding.Check));
        Assert.All(found, finding => Assert.Contains("does not trust its certificate", finding.Message, StringComparison.Ordinal));
        Assert.All(found, finding => Assert.StartsWith("if the URL and this machine's clock", finding.Remedy, StringComparison.Ordinal));
        Assert.All(found, finding => Assert.DoesNotContain("running", finding.Message, StringComparison.Ordinal));
    }

    [Fact]
    public async Task TLS_to_a_plain_port_is_not_blamed_on_a_certificate()
    {
        await using WebApplication hub = await StartAsync(tls: false);

        IReadOnlyList<Finding> found = await FindAsync(new UriBuilder(hub.Urls.First()) { Scheme = "wss" }.Uri);

        Assert.All(found, finding => Assert.StartsWith("check the scheme and port", finding.Remedy, StringComparison.Ordinal));
    }

    private static Task<IReadOnlyList<Finding>> FindAsync(Uri hub) => new HubChecks(hub, TimeProvider.System).RunAsync(CancellationToken.None);

    private static async Task<WebApplication> StartAsync(bool tls)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, port =>
        {
            if (tls)
                port.UseHttps(SelfSigned.Create());
        }));
        WebApplication web = builder.Build();
        web.Run(async http =>
        {
            http.Response.StatusCode = http.Request.Path == "/p2p/health" ? 200 : 404;
            http.Response.ContentType = "application/json";
            await http.Response.WriteAsync(http.Request.Path == "/p2p/health" ? """{"status":"healthy","connections":3,"networks":1}""" : "{}");
        });
        await web.StartAsync();
        return web;
    }
}
