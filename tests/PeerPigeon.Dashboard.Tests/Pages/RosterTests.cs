using Microsoft.Playwright;
using PeerPigeon.Actors;
using PeerPigeon.Dashboard.Tests.Host;
using PeerPigeon.Interop.Tests.Browser;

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
    public async Task Admin_invites_sets_the_policy_and_removes()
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
        await stage.JoinAsync(mesh => (mesh.Invitation, mesh.StatePath) = (invitation, Path.Combine(_directory, "shop")));
        await BrowserPage.ContainsTextAsync(look.Test("roster"), "shop-31");

        await look.Page.GetByRole(AriaRole.Textbox, new() { Name = "Policy" }).FillAsync("""{ "roles": {} }""");
        await look.Button("Set policy").ClickAsync();
        await look.Button("Change shop-31").ClickAsync();
        await look.Button("Remove…").ClickAsync();
        await look.Button("Remove for good").ClickAsync();

        await BrowserPage.ContainsTextAsync(look.Page.Locator("#roster"), "Roster: 1 member");
        Assert.Equal("""{"roles":{}}""", stage.Mesh.Roster.GetSnapshot().Policy);
    }

    [BrowserFact]
    public async Task Without_a_token_the_roster_is_read_only()
    {
        await using DashboardRig stage = await StartAsync(token: null);
        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/members")).AliveAsync();

        await BrowserPage.ContainsTextAsync(look.Test("roster"), "office");
        await Assertions.Expect(look.Button("Invite")).ToHaveCountAsync(0);
    }

    private Task<DashboardRig> StartAsync(string? token)
    {
        string state = Path.Combine(_directory, "office");
        MeshRoster.CreateNetwork(new() { StatePath = state, NetworkName = "chain", Name = "office", SignalingUrl = new("ws://127.0.0.1:1") });
        return DashboardRig.StartAsync(options => options.Token = token, "chain", statePath: state);
    }
}
