using Microsoft.Playwright;
using PeerPigeon.Dashboard.Tests.Host;

namespace PeerPigeon.Dashboard.Tests.Pages;

/// <summary>The member list of a managed network's admin.</summary>
[Collection(InBrowser.Name)]
[Trait("Category", "Long")]
public sealed class RosterTests(Chromium chromium)
{
    private const string Token = "0123456789abcdef0123";

    [BrowserFact]
    public async Task Admin_invites_sets_the_policy_sees_a_shop_go_down_and_removes_it()
    {
        await using DashboardRig stage = await DashboardRig.StartAdminAsync(Token);
        await using BrowserPage look = await chromium.OpenAsync($"{stage.Url}/members");
        await look.LogInAsync(Token);

        await look.Page.GetByPlaceholder("shop-31").FillAsync("<b>shop");
        await look.Button("Invite").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Page.GetByRole(AriaRole.Alert), "'<b>shop'");
        await look.Page.GetByPlaceholder("shop-31").FillAsync("shop-31");
        await look.Button("Invite").ClickAsync();
        string invitation = await look.Test("invitation").InputValueAsync();
        JoinedPeer shop = await stage.AdmitAsync(invitation);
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
        await BrowserPage.ContainsTextAsync(look.Test("fleet"), "no policy that knows kiosk");

        await look.Page.GetByRole(AriaRole.Textbox, new() { Name = "Policy" }).FillAsync("""{ "roles": {} }""");
        await look.Button("Set policy").ClickAsync();
        await look.Button("Set it").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Test("policy-result"), "The policy is set");
        await look.Button("Remove…").ClickAsync();
        await look.Button("Remove for good").ClickAsync();

        await BrowserPage.ContainsTextAsync(look.Page.Locator("#fleet"), "1 member in");
        Assert.Equal("""{"roles":{}}""", stage.Mesh.Roster.GetSnapshot().Policy);
    }

    [BrowserFact]
    public async Task Without_a_token_the_roster_is_read_only()
    {
        await using DashboardRig stage = await DashboardRig.StartAdminAsync(token: null);
        await using BrowserPage look = await (await chromium.OpenAsync(stage.Url)).AliveAsync();

        await BrowserPage.ContainsTextAsync(look.Test("fleet"), "office");
        await Assertions.Expect(look.Button("Invite")).ToHaveCountAsync(0);
    }

    [BrowserFact]
    public async Task Next_invitation_starts_without_roles_and_a_replacement_asks_first()
    {
        await using DashboardRig stage = await DashboardRig.StartAdminAsync(Token);
        await stage.AdmitAsync(await stage.Mesh.Roster.InviteAsync("shop-1", ["shop"]));
        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/members")).LogInAsync(Token);
        await BrowserPage.ContainsTextAsync(look.Test("fleet-summary"), "2 healthy");
        ILocator name = look.Page.GetByPlaceholder("shop-31");

        await name.FillAsync("branch");
        await look.Page.GetByLabel("Roles", new() { Exact = true }).FillAsync("admin");
        await look.Button("Invite").ClickAsync();
        await look.Button("Invite it").ClickAsync();
        await Assertions.Expect(name).ToHaveValueAsync("");
        await name.FillAsync("shop-1");
        await look.Page.GetByLabel("Replace that member").CheckAsync();
        await look.Button("Invite").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Dialog, "The member shop-1 is online");
        await look.Button("Invite it").ClickAsync();

        await BrowserPage.ContainsTextAsync(look.Test("invitations"), "shop-1 with shop,");
        await BrowserPage.ContainsTextAsync(look.Test("invitations"), "branch with admin,");
        string secret = await look.Page.GetByLabel("The invitation for branch").InputValueAsync();
        Assert.DoesNotContain(secret, await look.Page.EvaluateAsync<string>("() => JSON.stringify([sessionStorage, localStorage])"));
    }

    [BrowserFact]
    public async Task Drafts_of_the_policy_and_of_roles_outlast_changes_elsewhere_and_replace_none_unseen()
    {
        const string Typed = """{ "roles": { "mine": {} } }""", Theirs = """{"roles":{"theirs":{}}}""";
        await using DashboardRig stage = await DashboardRig.StartAdminAsync(Token);
        JoinedPeer shop = await stage.AdmitAsync(await stage.Mesh.Roster.InviteAsync("shop-1", ["shop"]));
        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/members")).LogInAsync(Token);
        ILocator policy = look.Page.GetByRole(AriaRole.Textbox, new() { Name = "Policy" }), roles = look.Page.GetByLabel("Roles of shop-1");
        await look.Button("Change shop-1").ClickAsync();
        await Assertions.Expect(roles).ToHaveValueAsync("shop");
        await policy.FillAsync(Typed);

        await stage.Mesh.Roster.SetRolesAsync(shop.Mesh.PeerId, ["kiosk"]);
        await Assertions.Expect(roles).ToHaveValueAsync("kiosk");
        await stage.Mesh.Roster.SetPolicyAsync(Theirs);
        await BrowserPage.ContainsTextAsync(look.Page.GetByLabel("Current policy"), "theirs");
        await look.Button("Set policy").ClickAsync();

        await BrowserPage.ContainsTextAsync(look.Test("policy-result"), "Nothing was done");
        await Assertions.Expect(policy).ToHaveValueAsync(Typed);
        Assert.Equal(Theirs, stage.Mesh.Roster.GetSnapshot().Policy);
        await roles.FillAsync("thiers");
        await look.Button("Set roles").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Test("fleet"), "The policy does not know thiers");
    }
}
