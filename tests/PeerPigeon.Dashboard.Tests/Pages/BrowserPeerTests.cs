using System.Collections.Concurrent;
using Microsoft.Playwright;
using PeerPigeon.Dashboard.Tests.Host;
using PeerPigeon.Transport;

namespace PeerPigeon.Dashboard.Tests.Pages;

/// <summary>The page <c>/peer</c>.</summary>
[Collection(InBrowser.Name)]
[Trait("Category", "Long")]
public sealed class BrowserPeerTests(Chromium chromium)
{
    [BrowserFact]
    public async Task Without_the_package_the_page_says_how_to_get_it()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync(options => options.PeerPackageDirectory = "/nowhere");
        await using BrowserPage look = await chromium.OpenAsync($"{stage.Url}/peer");
        ILocator alert = look.Page.GetByRole(AriaRole.Alert);
        await BrowserPage.ContainsTextAsync(alert, "is not installed in /nowhere");
        await BrowserPage.ContainsTextAsync(alert, "npm install --ignore-scripts peerpigeon@1.1.3");
        Assert.Equal("", await AccessibilityTests.ViolationsAsync(look.Page));
        Assert.Empty(look.Errors);
    }

    [BrowserFact]
    public async Task The_page_of_a_private_peer_refuses_and_does_not_contain_the_name()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync(
            options => options.PeerPackageDirectory = NpmPackage.Folder, network: "payroll", key: NetworkKey.Create().ToText());
        await using BrowserPage look = await chromium.OpenAsync($"{stage.Url}/peer", 390);

        await BrowserPage.ContainsTextAsync(look.Page.GetByRole(AriaRole.Alert), "A browser cannot join a private network");
        await Assertions.Expect(look.Button("Connect")).ToHaveCountAsync(0);
        Assert.DoesNotContain("payroll", await look.Page.ContentAsync(), StringComparison.Ordinal);
        Assert.Equal("", await AccessibilityTests.ViolationsAsync(look.Page));
        Assert.Empty(look.Errors);
    }

    [BrowserFact]
    public async Task Without_a_link_the_page_waits_and_holds_messages_and_then_links_with_the_peers_STUN_servers()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync(
            options => options.PeerPackageDirectory = NpmPackage.Folder, links: "webrtc",
            settings: """peerpigeon { hub.nat-traversal = on, webrtc.ice-servers = ["stun:127.0.0.1:9", "turn:user:hunter2@127.0.0.1:9"] }""");
        string hubStun = $"stun:{new Uri(stage.HubUrl).Authority}";
        using HttpClient http = new();
        await Until.HoldsAsync(
            async () => (await http.GetStringAsync(new Uri($"{stage.Url}/peer"))).Contains(hubStun, StringComparison.Ordinal), "STUN server of the hub");
        ConcurrentQueue<string> received = [];
        stage.Mesh.MessageReceived += (_, message) => received.Enqueue((string)message.Content!);
        await using BrowserPage look = await chromium.OpenAsync($"{stage.Url}/peer");
        await look.Page.EvaluateAsync(
            """
            () => {
              const create = RTCPeerConnection.prototype.setLocalDescription;
              RTCPeerConnection.prototype.setLocalDescription = function (...all) {
                window.used = this.getConfiguration().iceServers.flatMap(server => server.urls);
                return create.apply(this, all);
              };
            }
            """);
        await stage.Mesh.DisconnectAsync();
        ILocator marks = look.Page.Locator(".line footer");

        await ConnectAndSendAsync("never sent");
        await look.Button("Disconnect").ClickAsync();
        await ConnectAndSendAsync("held");
        await Assertions.Expect(marks).ToHaveTextAsync(["not sent: no peer connected", "waiting for a peer"]);
        await stage.Mesh.ConnectAsync();

        await BrowserPage.ContainsTextAsync(marks.Last, "sent to 1 neighbour", within: 60_000);
        await Until.HoldsAsync(() => !received.IsEmpty, "held message");
        Assert.Equal(["held"], received);
        Assert.Equal(["stun:127.0.0.1:9", hubStun], await look.Page.EvaluateAsync<string[]>("() => window.used"));
        Assert.DoesNotContain("hunter2", await look.Page.ContentAsync(), StringComparison.Ordinal);

        async Task ConnectAndSendAsync(string text)
        {
            await look.Button("Connect").ClickAsync();
            await BrowserPage.ContainsTextAsync(look.Page.Locator("#state.warn"), "Waiting for a peer in gaming");
            await look.Page.GetByLabel("Message", new() { Exact = true }).FillAsync(text);
            await look.Button("Send").ClickAsync();
        }
    }

    [Fact]
    public async Task The_page_of_a_hub_names_the_hubs_STUN_server()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync(withHubPage: true, settings: "peerpigeon.hub.nat-traversal = on");
        using HttpClient http = new();

        string page = await http.GetStringAsync(new Uri($"{stage.HubUrl}/dashboard/peer"));

        Assert.Contains($"data-stun=\"stun:{new Uri(stage.HubUrl).Authority}\"", page, StringComparison.Ordinal);
    }

    [BrowserTheory, InlineData(1280), InlineData(390)]
    public async Task The_browser_becomes_a_member_and_chats(int width)
    {
        await using DashboardRig stage = await DashboardRig.StartAsync(options => options.PeerPackageDirectory = NpmPackage.Folder, links: "webrtc, direct");
        TaskCompletionSource<string> heard = new(TaskCreationOptions.RunContinuationsAsynchronously);
        stage.Mesh.MessageReceived += (_, message) => heard.TrySetResult((string)message.Content!);
        await using BrowserPage look = await chromium.OpenAsync($"{stage.Url}/peer", width);
        await Assertions.Expect(look.Page.GetByLabel("Network")).ToHaveValueAsync("gaming");
        await look.Button("Connect").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Page.Locator("#state"), "In gaming");
        await BrowserPage.ContainsTextAsync(look.Page.Locator("#peers"), stage.Mesh.PeerId.ToString()[..8], within: 60_000);
        Assert.Equal("", await AccessibilityTests.ViolationsAsync(look.Page));

        await look.Page.GetByLabel("Message", new() { Exact = true }).FillAsync("hello from a tab");
        await look.Page.Keyboard.PressAsync("Enter");
        Assert.Equal("hello from a tab", await heard.Task.WaitAsync(TimeSpan.FromSeconds(30)));
        await BrowserPage.ContainsTextAsync(look.Page.Locator(".line footer"), "sent to 1 neighbour");
        await stage.Mesh.SendMessageAsync("hello, tab");
        await BrowserPage.ContainsTextAsync(look.Page.GetByRole(AriaRole.Log), "hello, tab");

        await look.Button("Disconnect").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Page.Locator("#state"), "Not connected");
    }
}
