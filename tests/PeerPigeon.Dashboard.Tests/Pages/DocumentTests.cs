using Microsoft.Playwright;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Dashboard.Tests.Host;

namespace PeerPigeon.Dashboard.Tests.Pages;

/// <summary>Documents in the Data tab: two users edit them, and neither loses any input.</summary>
[Collection(InBrowser.Name)]
[Trait("Category", "Long")]
public sealed class DocumentTests(Chromium chromium)
{
    private static readonly StoreOptions Shared = new() { Space = DocumentSpace.Shared };

    [BrowserTheory, InlineData(1280), InlineData(390)]
    public async Task Document_is_created_changed_and_deleted(int width)
    {
        await using DashboardRig stage = await DashboardRig.StartOwnerAsync();
        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/data", width)).AliveAsync();
        ILocator value = look.Page.GetByLabel("Value as JSON"), open = look.Page.Locator("[aria-labelledby=document]");

        await look.UseAsync(look.Button("New document"));
        await look.Page.GetByLabel("Name", new() { Exact = true }).FillAsync("list/milk");
        await look.Page.GetByLabel("Space").Last.SelectOptionAsync("Shared");
        await value.FillAsync("2 l");
        await look.UseAsync(look.Button("Create"));
        await BrowserPage.ContainsTextAsync(look.Page.GetByRole(AriaRole.Alert), "put it in quotes");
        Assert.Null(await stage.Mesh.Storage.GetAsync("list/milk"));
        Assert.Equal("", await AccessibilityTests.ViolationsAsync(look.Page));

        await value.FillAsync("{\"litres\": 2}");
        await look.UseAsync(look.Button("Create"));
        await BrowserPage.ContainsTextAsync(open, "shared");
        await BrowserPage.ContainsTextAsync(open, "signature verified");
        await Assertions.Expect(look.Page.Locator("#document")).ToBeFocusedAsync();
        await BrowserPage.ContainsTextAsync(look.Test("pending"), "1 local change is waiting");

        await EditorLoadedAsync(look);
        await value.FillAsync("{\"litres\": 3}");
        await look.UseAsync(look.Button("Save"));
        await BrowserPage.ContainsTextAsync(open, "Saved at");
        Assert.Equal(3, (int)(await stage.Mesh.Storage.GetAsync("list/milk"))!.Value["litres"]!);
        Assert.Equal("", await AccessibilityTests.ViolationsAsync(look.Page));

        // Otherwise the empty list below could be one that has not been refreshed yet.
        await BrowserPage.ContainsTextAsync(look.Page.Locator("[aria-labelledby=documents]"), "list/milk");
        await look.UseAsync(look.Button("Delete document"));
        await BrowserPage.ContainsTextAsync(look.Page.GetByRole(AriaRole.Dialog), "Delete list/milk?");
        await look.UseAsync(look.Button("Back"));
        // The server closes the dialog, and until then no control behind it can take the focus.
        await Assertions.Expect(look.Page.GetByRole(AriaRole.Dialog)).ToBeHiddenAsync();
        Assert.NotNull(await stage.Mesh.Storage.GetAsync("list/milk"));
        await look.UseAsync(look.Button("Delete document"));
        await look.UseAsync(look.Button("Delete it"));
        await BrowserPage.ContainsTextAsync(look.Page.Locator("[aria-labelledby=documents]"), "No documents yet.");
        Assert.Null(await stage.Mesh.Storage.GetAsync("list/milk"));
        Assert.Equal(0, await look.Page.EvaluateAsync<int>("() => Object.keys(sessionStorage).filter(key => key.startsWith('pigeon')).length"));
        Assert.Empty(look.Errors);
    }

    [BrowserFact]
    public async Task Storage_shows_usage_and_keepers_and_a_bucket_that_is_not_kept_is_explained()
    {
        await using DashboardRig stage = await DashboardRig.StartOwnerAsync();
        await stage.Mesh.Storage.Map("<b>stock").SetAsync("apple", 3);
        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/data", 1280)).AliveAsync();

        await BrowserPage.ContainsTextAsync(look.Test("buckets"), "this peer");
        await BrowserPage.ContainsTextAsync(look.Test("shares"), "map <b>stock");
        await stage.Mesh.Storage.WaitUntilCaughtUpAsync(TimeSpan.FromMinutes(1));
        await look.UseAsync(look.Button("Find what departed members left"));
        await BrowserPage.ContainsTextAsync(look.Test("to-prune"), "nothing");
        Assert.Equal("", await AccessibilityTests.ViolationsAsync(look.Page));
        await look.UseAsync(look.Button("Prune 0 entries"));
        await BrowserPage.ContainsTextAsync(look.Test("store-result"), "Pruned");

        await look.Page.GotoAsync($"{stage.Url}/data?bucket=photos");
        await BrowserPage.ContainsTextAsync(look.Page.GetByRole(AriaRole.Alert), "does not keep bucket 'photos'");
        await BrowserPage.ContainsTextAsync(look.Test("buckets"), "not kept here");
        Assert.Empty(look.Errors);
    }

    [BrowserFact]
    public async Task Draft_is_kept_when_the_document_changes_and_both_values_are_shown()
    {
        await using DashboardRig stage = await DashboardRig.StartOwnerAsync();
        JoinedPeer friend = await stage.JoinAsync("gaming");
        await stage.Mesh.Storage.StoreAsync("plan", "first", Shared);
        await using BrowserPage look = await OpenAsync(stage, "plan");
        ILocator value = look.Page.GetByLabel("Value as JSON"), now = look.Page.GetByLabel("Current value");
        await Until.HoldsAsync(async () => await friend.Mesh.Storage.GetAsync("plan") is not null, "document");

        // Without local edits, the editor follows the change and shows no prompt.
        await look.Page.EvaluateAsync(
            """
            () => new MutationObserver(() => window.hasAsked ||= document.querySelector('.other') !== null)
              .observe(document, { subtree: true, childList: true })
            """);
        await friend.Mesh.Storage.StoreAsync("plan", "second", Shared);
        await Assertions.Expect(value).ToHaveValueAsync("\"second\"", new() { Timeout = BrowserPage.PageTimeout });
        Assert.False(await look.Page.EvaluateAsync<bool>("() => window.hasAsked ?? false"));

        await value.FillAsync("\"mine\"");
        await friend.Mesh.Storage.StoreAsync("plan", "theirs", Shared);
        await BrowserPage.ContainsTextAsync(now, "\"theirs\"");
        await Assertions.Expect(value).ToHaveValueAsync("\"mine\"");
        Assert.Equal("", await AccessibilityTests.ViolationsAsync(look.Page));

        // Pressing Save anyway overwrites nothing.
        await look.Button("Save").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Page.GetByRole(AriaRole.Alert).Last, "Nothing was done");
        Assert.Equal("theirs", (string?)(await stage.Mesh.Storage.GetAsync("plan"))!.Value);
        await Assertions.Expect(value).ToHaveValueAsync("\"mine\"");

        await look.Button("Overwrite with my changes").ClickAsync();
        await Assertions.Expect(now).ToHaveCountAsync(0, new() { Timeout = BrowserPage.PageTimeout });
        Assert.Equal("mine", (string?)(await stage.Mesh.Storage.GetAsync("plan"))!.Value);

        await value.FillAsync("\"not so good\"");
        await Until.HoldsAsync(async () => (string?)(await friend.Mesh.Storage.GetAsync("plan"))!.Value == "mine", "change");
        await friend.Mesh.Storage.StoreAsync("plan", "better", Shared);
        await look.Button("Use the newer value").ClickAsync();
        await Assertions.Expect(value).ToHaveValueAsync("\"better\"");
        await Assertions.Expect(now).ToHaveCountAsync(0, new() { Timeout = BrowserPage.PageTimeout });
        Assert.Empty(look.Errors);
    }

    [BrowserFact]
    public async Task One_of_two_pages_that_save_at_once_gets_a_conflict()
    {
        await using DashboardRig stage = await DashboardRig.StartOwnerAsync();
        await stage.Mesh.Storage.StoreAsync("plan", 1, Shared);
        await using BrowserPage ada = await OpenAsync(stage, "plan"), bob = await OpenAsync(stage, "plan");
        await ada.Page.GetByLabel("Value as JSON").FillAsync("\"of ada\"");
        await bob.Page.GetByLabel("Value as JSON").FillAsync("\"of bob\"");

        await Task.WhenAll(ada.Button("Save").ClickAsync(), bob.Button("Save").ClickAsync());

        await Until.HoldsAsync(async () => (await stage.Mesh.Storage.GetAsync("plan"))!.Value.Type == JTokenType.String, "write");
        string written = (string)(await stage.Mesh.Storage.GetAsync("plan"))!.Value!;
        (BrowserPage slower, string lost) = written == "of ada" ? (bob, "of bob") : (ada, "of ada");
        await BrowserPage.ContainsTextAsync(slower.Page.GetByLabel("Current value"), written);
        await Assertions.Expect(slower.Page.GetByLabel("Value as JSON")).ToHaveValueAsync($"\"{lost}\"");
        await Assertions.Expect(slower.Page.GetByText("Previous writers")).ToBeVisibleAsync();
    }

    [BrowserFact]
    public async Task Draft_can_be_saved_after_the_document_was_deleted()
    {
        await using DashboardRig stage = await DashboardRig.StartOwnerAsync();
        await stage.Mesh.Storage.StoreAsync("plan", "first", Shared);
        await using BrowserPage look = await OpenAsync(stage, "plan");
        await look.Page.GetByLabel("Value as JSON").FillAsync("\"typed\"");
        await stage.Mesh.Storage.DeleteAsync("plan");
        await BrowserPage.ContainsTextAsync(look.Page.GetByRole(AriaRole.Alert), "This document was deleted");
        await look.Page.ReloadAsync();
        await Assertions.Expect(look.Page.GetByLabel("Value as JSON")).ToHaveValueAsync("\"typed\"");

        await look.Button("Create it again").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Page.Locator("[aria-labelledby=document]"), "Saved at");
        Document created = (await stage.Mesh.Storage.GetAsync("plan"))!;
        Assert.Equal(("typed", DocumentSpace.Shared), ((string?)created.Value, created.Space));
    }

    [BrowserFact]
    public async Task Draft_survives_a_tab_switch_and_a_reload()
    {
        await using DashboardRig stage = await DashboardRig.StartOwnerAsync();
        await stage.Mesh.Storage.StoreAsync("plan", "first", Shared);
        await using BrowserPage look = await OpenAsync(stage, "plan");
        ILocator value = look.Page.GetByLabel("Value as JSON");
        await value.FillAsync("\"typed\"");

        await look.Tab("Log").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Page.Locator("h1"), "Log");
        await stage.Mesh.Storage.StoreAsync("plan", "second", Shared);
        await look.Tab("Data").ClickAsync();
        await ChooseAsync(look, "plan");
        await Assertions.Expect(value).ToHaveValueAsync("\"typed\"", new() { Timeout = BrowserPage.PageTimeout });
        await look.Page.ReloadAsync();
        await Assertions.Expect(value).ToHaveValueAsync("\"typed\"", new() { Timeout = BrowserPage.PageTimeout });
        await BrowserPage.ContainsTextAsync(look.Page.GetByLabel("Current value"), "\"second\"");

        await look.Button("Discard").ClickAsync();
        await Assertions.Expect(value).ToHaveValueAsync("\"second\"");
        await look.Button("Close").ClickAsync();
        await ChooseAsync(look, "plan");
        await Assertions.Expect(value).ToHaveValueAsync("\"second\"", new() { Timeout = BrowserPage.PageTimeout });
        await Assertions.Expect(look.Button("Discard")).ToBeHiddenAsync();
    }

    [BrowserFact]
    public async Task Names_and_values_are_rendered_as_text_and_large_values_are_not_truncated()
    {
        const string Name = "<img src=x onerror=alert(1)>";
        await using DashboardRig stage = await DashboardRig.StartOwnerAsync();
        string large = string.Concat(Enumerable.Repeat("größer </textarea><b>", 2_700));
        string json = JValue.CreateString(large).ToString(Formatting.None);
        await stage.Mesh.Storage.StoreAsync(Name, large, Shared);
        JToken odd = JToken.Parse("""{"big": 123456789012345678901234567890, "date": "2026-01-01T00:00:00Z", "turned": "a\u202eb"}""");
        await stage.Mesh.Storage.StoreAsync("numbers", odd, Shared);
        await using BrowserPage look = await OpenAsync(stage, Name);
        ILocator value = look.Page.GetByLabel("Value as JSON");
        await Assertions.Expect(value).ToHaveValueAsync(json, new() { Timeout = BrowserPage.PageTimeout });
        await Assertions.Expect(look.Page.Locator("main img, main b:not(.log b)")).ToHaveCountAsync(0);
        await Assertions.Expect(look.Page.Locator("#document")).ToHaveTextAsync(Name);
        Assert.True(await look.Page.EvaluateAsync<bool>("() => document.documentElement.scrollWidth <= innerWidth"));

        await value.FillAsync($"\"{large}!\"");
        await look.Button("Save").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Page.Locator("[aria-labelledby=document]"), "Saved at");
        Assert.Equal($"{large}!", (string?)(await stage.Mesh.Storage.GetAsync(Name))!.Value);
        await value.FillAsync($"\"{new string('x', 4_200_000)}\"");
        await look.Button("Save").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Page.GetByRole(AriaRole.Alert), "exceeds the limit of 4194304 bytes");

        // Saving the displayed text unchanged stores the same value.
        await ChooseAsync(look, "numbers");
        JToken before = (await stage.Mesh.Storage.GetAsync("numbers"))!.Value;
        await BrowserPage.ContainsTextAsync(look.Page.Locator("[aria-labelledby=document]"), "numbers");
        await look.Page.WaitForFunctionAsync("""() => document.querySelector('#document-value')?.value.includes('"a\\u202eb"')""");
        await look.Button("Save").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Page.Locator("[aria-labelledby=document]"), "Saved at");
        Assert.True(JToken.DeepEquals(before, (await stage.Mesh.Storage.GetAsync("numbers"))!.Value));
        Assert.Empty(look.Errors);
    }

    [BrowserFact]
    public async Task The_list_has_pages_and_filters_and_follows_changes()
    {
        await using DashboardRig stage = await DashboardRig.StartOwnerAsync();
        JoinedPeer friend = await stage.JoinAsync("gaming");
        for (var i = 10; i < 35; i++)
            await stage.Mesh.Storage.StoreAsync($"list/{i}", i, Shared);
        await stage.Mesh.Storage.StoreAsync("mine", 1, new() { Space = DocumentSpace.Public });
        await friend.Mesh.Storage.StoreAsync("secret", 1);
        await Until.HoldsAsync(async () => (await stage.Mesh.Storage.ListAsync(new() { Prefix = "secret" })).Documents.Length == 1, "document");
        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/data")).AliveAsync();
        ILocator documents = look.Page.GetByRole(AriaRole.List, new() { Name = "Documents" }).GetByRole(AriaRole.Button);
        await Assertions.Expect(documents).ToHaveCountAsync(20, new() { Timeout = BrowserPage.PageTimeout });

        await look.Button("Next page").ClickAsync();
        await Assertions.Expect(documents).ToHaveCountAsync(7);
        await friend.Mesh.Storage.StoreAsync("zebra", 1, Shared);
        await BrowserPage.ContainsTextAsync(documents.Last, "zebra");
        await look.Button("Previous page").ClickAsync();
        await BrowserPage.ContainsTextAsync(documents.First, "list/10");

        await look.Page.GetByLabel("Space").SelectOptionAsync("Private");
        await Assertions.Expect(documents).ToHaveCountAsync(1);
        await BrowserPage.ContainsTextAsync(documents, "no read access");
        await documents.ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Page.Locator("[aria-labelledby=document]"), "is private");

        await look.Page.GetByLabel("Space").SelectOptionAsync("");
        await look.Page.GetByLabel("Owner").FillAsync(stage.Mesh.PeerId.ToString());
        await look.Page.Keyboard.PressAsync("Enter");
        await BrowserPage.ContainsTextAsync(documents.First, "mine");
        await Assertions.Expect(documents).ToHaveCountAsync(1);
        await look.Page.GetByLabel("Owner").FillAsync("nobody");
        await look.Page.Keyboard.PressAsync("Enter");
        await BrowserPage.ContainsTextAsync(look.Page.GetByRole(AriaRole.Alert), "'nobody' is not the name of a member");
        await look.Page.GetByLabel("Owner").FillAsync("");
        await look.Page.Keyboard.PressAsync("Enter");
        await look.Page.GetByLabel("Name begins with").FillAsync("list/3");
        await Assertions.Expect(documents).ToHaveCountAsync(5);
        Assert.Empty(look.Errors);
    }

    [BrowserFact]
    public async Task Owner_of_a_private_document_can_change_its_readers()
    {
        await using DashboardRig stage = await DashboardRig.StartOwnerAsync();
        JoinedPeer friend = await stage.JoinAsync("gaming");
        await Until.HoldsAsync(() => stage.Mesh.GetMembers().Members.Length == 1, "member");
        string name = (await stage.Mesh.Storage.StoreAsync("diary", "dear diary")).Name, reader = friend.Mesh.PeerId.ToString();
        await using BrowserPage look = await OpenAsync(stage, "diary");
        ILocator value = look.Page.GetByLabel("Value as JSON"), readers = look.Page.Locator("[aria-labelledby=readers]");
        await value.FillAsync("\"not yet\"");

        await readers.GetByRole(AriaRole.Combobox).FillAsync(reader);
        await look.Button("Grant").ClickAsync();
        await BrowserPage.ContainsTextAsync(readers, reader[..8]);
        await Until.HoldsAsync(async () => await ReadAsync() == "dear diary", "reading");
        Assert.Equal("", await AccessibilityTests.ViolationsAsync(look.Page));

        // Only the readers changed, so what was typed meanwhile can be saved.
        await Assertions.Expect(value).ToHaveValueAsync("\"not yet\"");
        await look.Button("Save").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Page.Locator("[aria-labelledby=document]"), "Saved at");
        await Until.HoldsAsync(async () => await ReadAsync() == "not yet", "change");

        await look.Button($"Revoke access for {friend.Mesh.PeerId.ToShortString()}").ClickAsync();
        await BrowserPage.ContainsTextAsync(readers, "None.");
        await Until.HoldsAsync(async () => await ReadAsync() is null, "revocation");

        async Task<string?> ReadAsync()
        {
            try
            {
                return (string?)(await friend.Mesh.Storage.GetAsync(name))?.Value;
            }
            catch (MeshException refused) when (refused.Code == MeshErrors.NotReadable)
            {
                return null;
            }
        }
    }

    [BrowserFact]
    public async Task Shared_document_is_not_confused_with_an_owned_one_of_the_same_name()
    {
        await using DashboardRig stage = await DashboardRig.StartOwnerAsync();
        await stage.Mesh.Storage.StoreAsync("plan", "of all", Shared);
        await stage.Mesh.Storage.StoreAsync("plan", "of this peer", new() { Space = DocumentSpace.Private });
        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/data?document=plan")).AliveAsync();
        await BrowserPage.ContainsTextAsync(look.Page.Locator("[aria-labelledby=document]"), "which hides the shared one");
        await Assertions.Expect(look.Page.GetByLabel("Value as JSON")).ToHaveCountAsync(0);
    }

    [BrowserFact]
    public async Task Another_home_network_has_other_documents()
    {
        await using DashboardRig stage = await DashboardRig.StartOwnerAsync();
        await stage.Mesh.Storage.StoreAsync("of gaming", 1, Shared);
        await using BrowserPage look = await OpenAsync(stage, "of gaming");
        await stage.State.Control!.SwitchAsync(Protocol.NetworkName.Parse("work"));
        await BrowserPage.ContainsTextAsync(look.Page.Locator("[aria-labelledby=documents]"), "No documents yet.");
        await Assertions.Expect(look.Page.Locator("#document")).ToHaveCountAsync(0);
        await stage.Mesh.Storage.StoreAsync("of work", 1, Shared);
        await ChooseAsync(look, "of work");
        await BrowserPage.ContainsTextAsync(look.Page.Locator("#document"), "of work");
    }

    [BrowserFact]
    public async Task List_keeps_following_changes_after_a_slow_read()
    {
        await using DashboardRig stage = await DashboardRig.StartOwnerAsync(time: new EverythingTakesAMinute());
        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/data")).AliveAsync();
        ILocator list = look.Page.Locator("[aria-labelledby=documents]");
        await BrowserPage.ContainsTextAsync(list, "No documents yet.");

        await stage.Mesh.Storage.StoreAsync("later", 1, Shared);

        await BrowserPage.ContainsTextAsync(list, "later");
    }

    [BrowserFact]
    public async Task Saving_the_same_value_elsewhere_does_not_hide_the_newer_value()
    {
        await using DashboardRig stage = await DashboardRig.StartOwnerAsync();
        await stage.Mesh.Storage.StoreAsync("plan", "first", Shared);
        await using BrowserPage look = await OpenAsync(stage, "plan");
        await look.Page.GetByLabel("Value as JSON").FillAsync("\"mine\"");

        await stage.Mesh.Storage.StoreAsync("plan", "theirs", Shared);
        await BrowserPage.ContainsTextAsync(look.Page.GetByLabel("Current value"), "theirs");
        Document repeated = await stage.Mesh.Storage.StoreAsync("plan", "theirs", Shared);
        await BrowserPage.ContainsTextAsync(look.Page.Locator(".details"), repeated.Version);
        await look.Button("Save").ClickAsync();

        await BrowserPage.ContainsTextAsync(look.Page.Locator(".outcome .bad"), "Nothing was done");
        Assert.Equal(repeated.Version, (await stage.Mesh.Storage.GetAsync("plan"))!.Version);
    }

    [BrowserFact]
    public async Task Conflicts_are_shown_and_one_that_arrives_during_the_question_stops_the_save()
    {
        await using DashboardRig stage = await DashboardRig.StartOwnerAsync();
        JoinedPeer early = await stage.JoinAsync("gaming"), late = await stage.JoinAsync("gaming");
        await stage.Mesh.Storage.StoreAsync("plan", "first", Shared);
        foreach ((JoinedPeer apart, string value) in ((JoinedPeer, string)[])[(early, "early"), (late, "late")])
        {
            await Until.HoldsAsync(async () => await apart.Mesh.Storage.GetAsync("plan") is not null, "document");
            await apart.Mesh.DisconnectAsync();
            await apart.Mesh.Storage.StoreAsync("plan", value, Shared);
        }

        // The latest write wins, so the others leave the document's version unchanged.
        await stage.Mesh.Storage.StoreAsync("plan", "winner", Shared);
        await early.Mesh.ConnectAsync();
        await using BrowserPage look = await OpenAsync(stage, "plan");
        await BrowserPage.ContainsTextAsync(look.Test("conflict"), "early");
        Assert.Equal("", await AccessibilityTests.ViolationsAsync(look.Page));
        await look.Button("Use this value").ClickAsync();
        await Assertions.Expect(look.Page.GetByLabel("Value as JSON")).ToHaveValueAsync("\"early\"");
        await look.Button("Save").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Dialog, "replaces all 2 values");
        await late.Mesh.ConnectAsync();
        await Assertions.Expect(look.Test("conflict")).ToHaveCountAsync(2);
        await look.Button("Replace them").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Page.Locator(".outcome .bad"), "Nothing was done");
        Assert.Equal(2, (await stage.Mesh.Storage.GetAsync("plan"))!.Conflicts.Length);

        await look.Button("Overwrite with my changes").ClickAsync();
        await look.Button("Replace them").ClickAsync();
        await Assertions.Expect(look.Test("conflict")).ToHaveCountAsync(0);
        Assert.Equal("early", (string?)(await stage.Mesh.Storage.GetAsync("plan"))!.Value);
    }

    [BrowserFact]
    public async Task Expiry_is_shown_and_kept()
    {
        await using DashboardRig stage = await DashboardRig.StartOwnerAsync();
        Document first = await stage.Mesh.Storage.StoreAsync("offer", 1, Shared with { TimeToLive = TimeSpan.FromDays(3) });
        await using BrowserPage look = await OpenAsync(stage, "offer");
        await Assertions.Expect(look.Test("expires")).Not.ToHaveTextAsync("never");

        await look.Page.GetByLabel("Value as JSON").FillAsync("2");
        await look.Button("Save").ClickAsync();

        await BrowserPage.ContainsTextAsync(look.Page.Locator("[aria-labelledby=document]"), "Saved at");
        Assert.Equal(first.Expires, (await stage.Mesh.Storage.GetAsync("offer"))!.Expires);
    }

    [BrowserTheory, InlineData(false), InlineData(true)]
    public async Task New_document_survives_a_reload_and_a_name_that_exists(bool isDefault)
    {
        await using DashboardRig stage = await DashboardRig.StartOwnerAsync();
        await stage.Mesh.Storage.StoreAsync("plan", "first", Shared);
        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/data")).AliveAsync();
        await look.Button("New document").ClickAsync();
        ILocator name = look.Page.GetByLabel("Name", new() { Exact = true }), space = look.Page.Locator("select[name=space]");
        await name.FillAsync("plan");
        await Assertions.Expect(space).ToHaveValueAsync("Private");
        await space.SelectOptionAsync("Shared");
        await look.Page.GetByLabel("only a default").SetCheckedAsync(isDefault);
        await look.Page.GetByLabel("Value as JSON").FillAsync("\"typed\"");

        await look.Page.ReloadAsync();
        await Assertions.Expect(name).ToHaveValueAsync("plan");
        await Assertions.Expect(space).ToHaveValueAsync("Shared");
        await look.Button("Create").ClickAsync();

        await BrowserPage.ContainsTextAsync(look.Page.GetByRole(AriaRole.Alert), "already exists");
        await Assertions.Expect(look.Page.GetByLabel("Value as JSON")).ToHaveValueAsync("\"typed\"");
    }

    // The editor is rendered before it gets its value. Text that is typed earlier is based on no version, so saving it is a conflict.
    private static Task EditorLoadedAsync(BrowserPage look) => Assertions.Expect(look.Page.Locator("#document-value")).Not.ToHaveValueAsync("");

    private static async Task ChooseAsync(BrowserPage look, string name)
    {
        ILocator list = look.Page.GetByRole(AriaRole.List, new() { Name = "Documents" });
        await list.GetByRole(AriaRole.Button).Filter(new() { HasText = name }).ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Page.Locator("#document"), name);
    }

    private async Task<BrowserPage> OpenAsync(DashboardRig stage, string name)
    {
        BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/data")).AliveAsync();
        await ChooseAsync(look, name);
        await EditorLoadedAsync(look);
        return look;
    }

    /// <summary>A clock on which every measured operation is slow. Its timers run in real time.</summary>
    private sealed class EverythingTakesAMinute : TimeProvider
    {
        private long _timestamp;

        public override long GetTimestamp() => Interlocked.Add(ref _timestamp, 60 * TimestampFrequency);
    }
}
