using Microsoft.Playwright;
using PeerPigeon.Actors;
using PeerPigeon.Dashboard.Tests.Host;

namespace PeerPigeon.Dashboard.Tests.Pages;

/// <summary>The member list of a managed network's admin.</summary>
[Collection(InBrowser.Name)]
[Trait("Category", "Long")]
public sealed class RosterTests(Chromium chromium) : IDisposable
{
    private const string Token = "0123456789abcdef0123";

    private readonly string _directory = Directory.CreateTempSubdirectory().FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [BrowserFact]
    public async Task Admin_invites_sets_the_policy_sees_a_shop_go_down_and_removes_it()
    {
        await using DashboardRig stage = await StartAsync(Token);
        await using BrowserPage look = await chromium.OpenAsync($"{stage.Url}/members");
        await look.Page.Locator("input[name=token]").FillAsync(Token);
        await look.Page.Keyboard.PressAsync("Enter");
        await look.AliveAsync();
        await look.Tab("Members").ClickAsync();

        await look.Page.GetByPlaceholder("shop-31").FillAsync("<b>shop");
        await look.Button("Invite").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Page.GetByRole(AriaRole.Alert), "'<b>shop'");
        await look.Page.GetByPlaceholder("shop-31").FillAsync("shop-31");
        await look.Button("Invite").ClickAsync();
        string invitation = await look.Test("invitation").InputValueAsync();
        JoinedPeer shop = await stage.JoinAsync(mesh => (mesh.Invitation, mesh.StatePath) = (invitation, Path.Combine(_directory, "shop")));
        await BrowserPage.ContainsTextAsync(look.Test("fleet"), "shop-31");
        await BrowserPage.ContainsTextAsync(look.Test("fleet-summary"), "2 healthy");
        await look.Button("Ask who has the roster").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Test("fleet"), "latest roster");

        await shop.DisposeAsync();
        ILocator first = look.Test("fleet").Locator("tr").First;
        foreach (string text in (string[])["shop-31", "Offline", " ago", "stopped", "admitted by office"])
            await BrowserPage.ContainsTextAsync(first, text);
        await BrowserPage.ContainsTextAsync(look.Test("fleet-alarm"), "1 offline");
        await look.Button("Change shop-31").ClickAsync();
        await look.Page.GetByLabel("Roles of shop-31").FillAsync("kiosk");
        await look.Button("Set roles").ClickAsync();
        await BrowserPage.ContainsTextAsync(first, "kiosk");
        await Assertions.Expect(look.Button("Set roles")).ToHaveCountAsync(0);

        await look.Page.GetByRole(AriaRole.Textbox, new() { Name = "Policy" }).FillAsync("""{ "roles": {} }""");
        await look.Button("Set policy").ClickAsync();
        await look.Button("Change shop-31").ClickAsync();
        await look.Button("Remove…").ClickAsync();
        await look.Button("Remove for good").ClickAsync();

        await BrowserPage.ContainsTextAsync(look.Page.Locator("#fleet"), "1 member in");
        Assert.Equal("""{"roles":{}}""", stage.Mesh.Roster.GetSnapshot().Policy);
    }

    [BrowserFact]
    public async Task Without_a_token_the_roster_is_read_only()
    {
        await using DashboardRig stage = await StartAsync(token: null);
        await using BrowserPage look = await (await chromium.OpenAsync(stage.Url)).AliveAsync();

        await BrowserPage.ContainsTextAsync(look.Test("fleet"), "office");
        await Assertions.Expect(look.Button("Invite")).ToHaveCountAsync(0);
    }

    private Task<DashboardRig> StartAsync(string? token)
    {
        string state = Path.Combine(_directory, "office");
        MeshRoster.CreateNetwork(new() { StatePath = state, NetworkName = "chain", Name = "office", SignalingUrl = new("ws://127.0.0.1:1") });
        return DashboardRig.StartAsync(options => options.Token = token, "chain", statePath: state);
    }
}
