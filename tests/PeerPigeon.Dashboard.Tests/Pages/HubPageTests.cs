using System.Net;
using Akka.Actor;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;
using PeerPigeon.Dashboard.Hub;
using PeerPigeon.Dashboard.Tests.Cost;
using PeerPigeon.Dashboard.Tests.Host;
using PeerPigeon.Hub;

namespace PeerPigeon.Dashboard.Tests.Pages;

/// <summary>How a user's service gets a dashboard page for its hub.</summary>
[Trait("Tier", "Commit")]
public sealed class HubPageTests
{
    private const string HubTab = "id=\"tab-hub\"";

    [Fact]
    public async Task One_additional_call_adds_the_hub_page()
    {
        await using HubHost host = await HubHost.StartAsync(
            akka => akka.WithPeerPigeonHub(), services => services.AddPeerPigeonDashboard(), app => app.MapPeerPigeonHub());
        (HttpStatusCode status, _, string page) = await host.GetAsync("/dashboard");
        Assert.Equal(HttpStatusCode.OK, status);
        Assert.Contains(HubTab, page, StringComparison.Ordinal);
        Assert.Equal("PeerPigeon WebSocket Signaling Server", (await host.GetAsync("/")).Text);
    }

    [Fact]
    public async Task Hub_without_a_page_explains_how_to_add_one()
    {
        await using HubHost host = await HubHost.StartAsync(akka => akka.WithPeerPigeonHub(), _ => { }, app => app.MapPeerPigeonHub());
        (HttpStatusCode status, _, string text) = await host.GetAsync("/dashboard");
        Assert.Equal(HttpStatusCode.NotFound, status);
        Assert.Contains("services.AddPeerPigeonDashboard()", text, StringComparison.Ordinal);
    }

    [Theory, InlineData(true, true), InlineData(true, false), InlineData(false, true), InlineData(false, false)]
    public async Task Node_page_shows_the_hub_of_its_host_however_it_was_added(bool isHubMappedLast, bool withHub)
    {
        await using HubHost host = await HubHost.StartAsync(
            akka =>
            {
                akka.WithPeerPigeon(mesh => mesh.NetworkName = "gaming");
                if (withHub)
                    akka.WithPeerPigeonHub();
            },
            services => services.AddPeerPigeon().AddPeerPigeonDashboard(),
            app =>
            {
                foreach (bool hub in (bool[])[!isHubMappedLast, isHubMappedLast])
                {
                    if (hub)
                        app.MapPeerPigeonHub("/mesh");
                    else
                        app.MapPeerPigeonDashboard("/pigeon");
                }
            });
        Assert.Contains(HubTab, (await host.GetAsync("/pigeon")).Text, StringComparison.Ordinal);
        Assert.Equal(
            (HttpStatusCode.Redirect, "./pigeon/hub"), ((await host.GetAsync("/dashboard")).Status, (await host.GetAsync("/dashboard")).Location));
    }

    [Fact]
    public async Task Trends_are_recorded_while_no_page_is_open()
    {
        await using HubHost host = await HubHost.StartAsync(
            akka => akka.WithPeerPigeonHub().WithPeerPigeon(mesh => mesh.NetworkName = "gaming"),
            services => services.AddPeerPigeon().AddPeerPigeonDashboard(), app => app.MapPeerPigeonHub());
        ManualTime time = new();
        using HubFeed feed = new(
            host.Services.GetRequiredService<DashboardState>().MappedHub!(), host.Services.GetRequiredService<ActorSystem>(), time);
        await host.Services.GetRequiredService<IPeerPigeonMesh>().ConnectAsync(new Uri($"ws{host.Url["http".Length..]}"));

        await Until.HoldsAsync(
            () =>
            {
                time.Tick();
                return feed.Trend("gaming") is { Length: HubFeed.MaxSamples } and [.., 1];
            },
            "full trend");
    }

    [Fact]
    public async Task Adding_the_dashboard_does_not_start_a_hub()
    {
        await using HubHost host = await HubHost.StartAsync(
            akka => akka.WithPeerPigeon(mesh => mesh.NetworkName = "gaming"), services => services.AddPeerPigeon().AddPeerPigeonDashboard(),
            app => app.MapPeerPigeonDashboard());
        Assert.DoesNotContain(HubTab, (await host.GetAsync("/")).Text, StringComparison.Ordinal);
    }
}
