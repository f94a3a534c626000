using Microsoft.Playwright;
using PeerPigeon.Dashboard.Feed;
using PeerPigeon.Dashboard.Tests.Host;

namespace PeerPigeon.Dashboard.Tests.Pages;

/// <summary>The controls of the remaining tabs.</summary>
[Collection(InBrowser.Name)]
[Trait("Category", "Long")]
public sealed class TabTests(Chromium chromium)
{
    [BrowserFact]
    public async Task Arrow_keys_move_between_tabs_and_each_tab_has_a_URL()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync();
        await using BrowserPage look = await (await chromium.OpenAsync(stage.Url)).AliveAsync();
        await look.Tab("Network").FocusAsync();
        foreach (string name in (string[])["Mesh", "Members", "Messages", "Queue", "Data", "Log", "Network"])
        {
            await look.Page.Keyboard.PressAsync("ArrowRight");
            await Assertions.Expect(look.Tab(name)).ToHaveAttributeAsync("aria-selected", "true");
            await Assertions.Expect(look.Page).ToHaveURLAsync($"{stage.Url}/{name.ToLowerInvariant()}");
            await Assertions.Expect(look.Tab(name)).ToBeFocusedAsync();
        }

        await look.Tab("Log").ClickAsync();
        await look.Page.ReloadAsync();
        await Assertions.Expect(look.Tab("Log")).ToHaveAttributeAsync("aria-selected", "true");
        Assert.Empty(look.Errors);
    }

    [BrowserTheory, InlineData(1280), InlineData(390)]
    public async Task Ring_view_shows_peer_details_for_mouse_and_keyboard(int width)
    {
        await using DashboardRig stage = await DashboardRig.StartAsync();
        JoinedPeer friend = await stage.JoinAsync("gaming");
        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/mesh", width)).AliveAsync();
        ILocator peer = look.Page.Locator($"#p-{friend.Mesh.PeerId}");
        await Assertions.Expect(peer).ToBeVisibleAsync(new() { Timeout = BrowserPage.PageTimeout });
        await Assertions.Expect(look.Page.Locator(".chord")).ToHaveCountAsync(1);
        ILocator details = look.Page.Locator("[aria-labelledby=chosen]");

        if (width > 500)
            await peer.Locator(".dot").ClickAsync();
        else
        {
            await look.Page.Locator(".ring").FocusAsync();
            await look.Page.Keyboard.PressAsync("ArrowRight");
            await Assertions.Expect(look.Page.Locator(".ring")).ToHaveAttributeAsync("aria-activedescendant", $"p-{friend.Mesh.PeerId}");
        }

        await BrowserPage.ContainsTextAsync(details, friend.Mesh.PeerId.ToString());
        await BrowserPage.ContainsTextAsync(details, "direct");

        await friend.Mesh.SendMessageAsync("a pulse");
        await Assertions.Expect(look.Page.Locator(".flow")).ToHaveCountAsync(1, new() { Timeout = BrowserPage.PageTimeout });
        Assert.Empty(look.Errors);
    }

    [BrowserTheory, InlineData(1280), InlineData(390)]
    public async Task Messages_go_both_ways_and_show_their_delivery_state(int width)
    {
        await using DashboardRig stage = await DashboardRig.StartAsync();
        JoinedPeer friend = await stage.JoinAsync("gaming");
        TaskCompletionSource<string> received = new(TaskCreationOptions.RunContinuationsAsynchronously);
        friend.Mesh.MessageReceived += (_, message) => received.TrySetResult((string)message.Content!);
        await Until.HoldsAsync(() => stage.Mesh.GetMembers().Members.Length == 1, "member");
        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/messages", width)).AliveAsync();
        ILocator chat = look.Page.GetByRole(AriaRole.Log);
        await BrowserPage.ContainsTextAsync(chat, "No messages yet");

        await look.Page.GetByLabel("Message", new() { Exact = true }).FillAsync("hello <b>you</b>");
        await look.Page.Keyboard.PressAsync("Enter");
        Assert.Equal("hello <b>you</b>", await received.Task.WaitAsync(TimeSpan.FromSeconds(30)));
        await BrowserPage.ContainsTextAsync(chat, "confirmed by 1");

        await friend.Mesh.SendMessageAsync("hello back");
        await BrowserPage.ContainsTextAsync(chat, "hello back");
        await BrowserPage.ContainsTextAsync(chat, "from a neighbour, not encrypted, signature verified");

        await look.Page.GetByRole(AriaRole.Combobox, new() { Name = "To", Exact = true }).FillAsync(friend.Mesh.PeerId.ToShortString());
        await look.Page.GetByLabel("Message", new() { Exact = true }).FillAsync("for you alone");
        await look.UseAsync(look.Button("Send"));
        await BrowserPage.ContainsTextAsync(chat, "acknowledged");

        await look.Page.GetByLabel("Show").SelectOptionAsync("direct");
        await Assertions.Expect(chat.Locator("article")).ToHaveCountAsync(1);

        await look.Page.GetByRole(AriaRole.Combobox, new() { Name = "To", Exact = true }).FillAsync("nobody");
        await look.Page.GetByLabel("Message", new() { Exact = true }).FillAsync("to whom?");
        await look.UseAsync(look.Button("Send"));
        await BrowserPage.ContainsTextAsync(look.Page.GetByRole(AriaRole.Alert), "is not the name of a member");
        Assert.Empty(look.Errors);
    }

    [BrowserFact]
    public async Task Direct_message_is_not_sent_to_others_when_its_recipient_leaves()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync();
        JoinedPeer leaving = await stage.JoinAsync("gaming"), staying = await stage.JoinAsync("gaming");
        TaskCompletionSource<string> received = new(TaskCreationOptions.RunContinuationsAsynchronously);
        staying.Mesh.MessageReceived += (_, message) => received.TrySetResult((string)message.Content!);
        await Until.HoldsAsync(() => stage.Mesh.GetMembers().Members.Length == 2, "members");
        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/messages")).AliveAsync();
        ILocator to = look.Page.GetByRole(AriaRole.Combobox, new() { Name = "To", Exact = true });
        string chosen = leaving.Mesh.PeerId.ToString();
        await to.FillAsync(chosen);

        await leaving.DisposeAsync();
        await look.Tab("Log").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Page.Locator("h1"), "Log");
        await look.Tab("Messages").ClickAsync();

        await Assertions.Expect(to).ToHaveValueAsync(chosen);
        await look.Page.GetByLabel("Message", new() { Exact = true }).FillAsync("private");
        await look.UseAsync(look.Button("Send"));
        await BrowserPage.ContainsTextAsync(look.Page.GetByRole(AriaRole.Log), $"direct to {chosen[..8]}");
        await to.FillAsync("");
        await look.Page.GetByLabel("Message", new() { Exact = true }).FillAsync("for all");
        await look.UseAsync(look.Button("Send"));
        Assert.Equal("for all", await received.Task.WaitAsync(TimeSpan.FromSeconds(30)));
    }

    [BrowserFact]
    public async Task Scroll_position_is_kept_and_new_messages_are_indicated()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync();
        JoinedPeer friend = await stage.JoinAsync("gaming");
        await Until.HoldsAsync(() => stage.Mesh.GetStatus().ConnectedCount == 1, "link");
        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/messages")).AliveAsync();
        ILocator chat = look.Page.GetByRole(AriaRole.Log);
        for (var i = 0; i < 30; i++)
            await friend.Mesh.SendMessageAsync($"line {i}.");
        await BrowserPage.ContainsTextAsync(chat, "line 29.");
        await Assertions.Expect(chat.Locator("article").Last).ToBeInViewportAsync(new() { Timeout = BrowserPage.PageTimeout });

        await chat.EvaluateAsync("chat => chat.scrollTop = 0");
        await friend.Mesh.SendMessageAsync("the newest");
        await Assertions.Expect(look.Button("New messages below")).ToBeVisibleAsync(new() { Timeout = BrowserPage.PageTimeout });
        Assert.Equal(0, await chat.EvaluateAsync<int>("chat => chat.scrollTop"));

        await look.UseAsync(look.Button("New messages below"));
        await Assertions.Expect(chat.Locator("article").Last).ToBeInViewportAsync(new() { Timeout = BrowserPage.PageTimeout });
        await Assertions.Expect(look.Button("New messages below")).ToBeHiddenAsync(new() { Timeout = BrowserPage.PageTimeout });
    }

    [BrowserFact]
    public async Task The_token_opens_the_page_in_a_browser()
    {
        const string Token = "0123456789abcdef0123";
        await using DashboardRig stage = await DashboardRig.StartAsync(options => options.Token = Token);
        await using BrowserPage look = await chromium.OpenAsync(stage.Url);
        ILocator field = look.Page.GetByLabel("Token");

        await field.FillAsync("guessed-it-wrongly");
        await look.Page.Keyboard.PressAsync("Enter");
        await BrowserPage.ContainsTextAsync(look.Page.GetByRole(AriaRole.Alert), "Incorrect token");
        await field.FillAsync(Token);
        await look.UseAsync(look.Button("Open"));

        await look.AliveAsync();
        await BrowserPage.ContainsTextAsync(look.Test("home"), "gaming");
    }

    [BrowserTheory, InlineData(1280), InlineData(390)]
    public async Task Records_are_put_looked_up_subscribed_and_deleted(int width)
    {
        await using DashboardRig stage = await DashboardRig.StartAsync();
        JoinedPeer friend = await stage.JoinAsync("gaming");
        await Until.HoldsAsync(() => stage.Mesh.GetMembers().Members.Length == 1, "member");
        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/data", width)).AliveAsync();
        ILocator answer = look.Test("record-result"), watched = look.Page.Locator("[aria-labelledby=watched]");

        await look.Page.GetByLabel("Key", new() { Exact = true }).FillAsync("scores/today");
        await look.UseAsync(look.Button("Look up"));
        await BrowserPage.ContainsTextAsync(answer, "No record has the key 'scores/today'");
        await look.UseAsync(look.Button("Subscribe"));
        await BrowserPage.ContainsTextAsync(watched, "scores/today");

        await look.Page.GetByLabel("Value, JSON or plain text").FillAsync("{\"ada\": 3}");
        await look.UseAsync(look.Button("Put"));
        await BrowserPage.ContainsTextAsync(answer, "stored on 1 other member");
        await BrowserPage.ContainsTextAsync(watched, "{\"ada\":3}");
        await BrowserPage.ContainsTextAsync(look.Page.Locator("[aria-labelledby=shards]"), "1 record");

        await friend.Mesh.Dht.PutAsync("scores/today", Newtonsoft.Json.Linq.JToken.Parse("{\"bob\": 4}"));
        await BrowserPage.ContainsTextAsync(watched, "{\"bob\":4}");
        await look.Page.GetByLabel("Key", new() { Exact = true }).PressAsync("Enter");
        await BrowserPage.ContainsTextAsync(look.Page.Locator("[aria-labelledby=answer]"), "\"bob\": 4");
        await BrowserPage.ContainsTextAsync(look.Page.Locator("[aria-labelledby=answer]"), "signature verified");

        await look.UseAsync(look.Button("Delete"));
        await look.UseAsync(look.Button("Delete it"));
        await BrowserPage.ContainsTextAsync(answer, "is deleted");
        await look.UseAsync(look.Button("End subscription to scores/today"));
        await BrowserPage.ContainsTextAsync(watched, "None.");
        Assert.Empty(look.Errors);
    }

    [BrowserFact]
    public async Task Owned_record_is_looked_up_and_deleted_as_such()
    {
        await using DashboardRig stage = await DashboardRig.StartOwnerAsync();
        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/data")).AliveAsync();
        await look.Page.GetByLabel("Key", new() { Exact = true }).FillAsync("seat");
        await look.Page.GetByLabel("only this peer may write it").CheckAsync();
        await look.Page.GetByLabel("Value, JSON or plain text").FillAsync("12A");
        await look.Button("Put").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Test("record-result"), "Written as");

        await look.Button("Look up").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Page.Locator("[aria-labelledby=answer]"), "12A");
        await look.Button("Delete").ClickAsync();
        await look.Button("Delete it").ClickAsync();

        await BrowserPage.ContainsTextAsync(look.Test("record-result"), "is deleted");
        Assert.Null(await stage.Mesh.Dht.GetAsync("seat", new() { Owner = stage.Mesh.PeerId }));
    }

    [BrowserFact]
    public async Task Log_is_found_by_words_and_names_and_is_cleared_for_one_viewer()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync();
        await Until.HoldsAsync(() => stage.Mesh.GetStatus().IsInFallbackMode, "fallback");
        await stage.JoinAsync("gaming", name: "edge-1");
        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/log")).AliveAsync();
        foreach ((string words, string entry) in ((string, string)[])[("fallback", "fell back"), ("global fell", "fell back"), ("edge-1 link", "link with")])
        {
            await look.Page.GetByLabel("Filter").FillAsync("no such words");
            await BrowserPage.ContainsTextAsync(look.Page.Locator(".log"), "No event matches.");
            await look.Page.GetByLabel("Filter").FillAsync(words);
            await BrowserPage.ContainsTextAsync(look.Page.Locator(".log"), entry);
        }

        await look.Page.GetByLabel("Filter").FillAsync("");
        await look.Button("Clear").ClickAsync();
        await Assertions.Expect(look.Page.Locator(".log")).Not.ToContainTextAsync("fell back");
        await using BrowserPage other = await (await chromium.OpenAsync($"{stage.Url}/log")).AliveAsync();
        await BrowserPage.ContainsTextAsync(other.Page.Locator(".log"), "fell back");
    }

    [BrowserFact]
    public async Task Message_typed_at_home_is_not_sent_in_global_without_a_question()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync();
        JoinedPeer friend = await stage.JoinAsync("gaming");
        await stage.JoinAsync("global");
        await Until.HoldsAsync(() => stage.Mesh.GetStatus() is { ConnectedCount: 1, IsInFallbackMode: false }, "link");
        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/messages", 390)).AliveAsync();
        ILocator field = look.Page.GetByLabel("Message", new() { Exact = true });
        await field.FillAsync("only for us");

        await friend.DisposeAsync();
        await Assertions.Expect(look.Test("fallback")).ToBeVisibleAsync();
        Assert.True(await look.Page.EvaluateAsync<bool>("() => document.documentElement.scrollWidth <= innerWidth"));
        await look.Button("Send").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Page.Locator(".outcome .bad"), "Nothing was done");
        await Assertions.Expect(field).ToHaveValueAsync("only for us");
        Assert.Equal(0, stage.State.Mesh!.Chat.Added);

        await look.Button("Send in global").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Page.GetByRole(AriaRole.Log), "only for us");
    }

    [BrowserFact]
    public async Task Short_message_does_not_overtake_a_long_one()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync(mesh: options => options.AllowGlobalFallback = false);
        await stage.JoinAsync("gaming");
        await Until.HoldsAsync(() => stage.Mesh.GetStatus().ConnectedCount == 1, "link");
        await using CuttableProxy line = CuttableProxy.To(stage.Url, TimeSpan.FromMilliseconds(150));
        await using BrowserPage look = await (await chromium.OpenAsync($"{line.Url}/messages")).AliveAsync();
        ILocator field = look.Page.GetByLabel("Message", new() { Exact = true });

        await field.FillAsync("first " + new string('x', 200_000));
        await field.PressSequentiallyAsync("\nsecond\n");

        await Assertions.Expect(look.Page.Locator("article > p")).ToContainTextAsync(["first", "second"]);
    }

    [BrowserFact]
    public async Task Keys_typed_after_Enter_begin_the_next_message_and_a_refused_one_stays()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync(mesh: options => options.AllowGlobalFallback = false);
        await stage.JoinAsync("gaming");
        await Until.HoldsAsync(() => stage.Mesh.GetStatus().ConnectedCount == 1, "link");
        await using CuttableProxy line = CuttableProxy.To(stage.Url, TimeSpan.FromMilliseconds(150));
        await using BrowserPage look = await (await chromium.OpenAsync($"{line.Url}/messages")).AliveAsync();
        ILocator field = look.Page.GetByLabel("Message", new() { Exact = true });

        await field.PressSequentiallyAsync("first\nsecond\nthird");
        await Assertions.Expect(look.Page.Locator("article > p")).ToHaveTextAsync(["first", "second"]);
        await stage.Mesh.DisconnectAsync();
        await field.PressAsync("Enter");
        await Assertions.Expect(look.Page.Locator(".outcome .bad")).ToBeVisibleAsync();
        await Assertions.Expect(field).ToHaveValueAsync("third");
        await look.Page.ReloadAsync();

        await Assertions.Expect(field).ToHaveValueAsync("third");
    }

    [BrowserTheory, InlineData(1280), InlineData(390)]
    public async Task The_log_filters_pauses_copies_and_clears(int width)
    {
        await using DashboardRig stage = await DashboardRig.StartAsync();
        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/log", width)).AliveAsync();
        ILocator log = look.Page.Locator(".log");
        JoinedPeer friend = await stage.JoinAsync("gaming");
        await BrowserPage.ContainsTextAsync(log, $"link with {friend.Mesh.PeerId.ToString()[..8]}");

        await look.UseAsync(look.Button("Pause"), "Space");
        await Assertions.Expect(look.Button("Resume")).ToBeVisibleAsync();
        await friend.Mesh.SendMessageAsync("while paused");
        await Until.HoldsAsync(() => stage.State.Mesh!.Chat.Added == 1, "message");
        // The filter re-renders the list, which still leaves out later entries.
        await look.Page.GetByLabel("Filter").FillAsync("while paused");
        await BrowserPage.ContainsTextAsync(log, "No event matches.");
        await look.Page.GetByLabel("Filter").FillAsync("");
        await look.UseAsync(look.Button("Resume"));
        await BrowserPage.ContainsTextAsync(log, "while paused");

        ILocator messages = look.Page.GetByLabel("message", new() { Exact = true });
        await look.UseAsync(messages, "Space");
        await Assertions.Expect(messages).Not.ToBeCheckedAsync();
        await Assertions.Expect(log).Not.ToContainTextAsync("while paused");
        await look.UseAsync(messages, "Space");
        await Assertions.Expect(messages).ToBeCheckedAsync();
        await look.Page.GetByLabel("Filter").FillAsync("PAUSED");
        await Assertions.Expect(log.Locator("li")).ToHaveCountAsync(1);

        await look.UseAsync(look.Button("Copy"));
        await BrowserPage.ContainsTextAsync(look.Page.Locator("main").GetByRole(AriaRole.Status), "1 event copied");
        Assert.Contains("while paused", await look.Page.EvaluateAsync<string>("() => navigator.clipboard.readText()"), StringComparison.Ordinal);

        await look.Page.GetByLabel("Filter").FillAsync("");
        await look.UseAsync(look.Button("Clear"));
        await Assertions.Expect(log).Not.ToContainTextAsync("while paused");
        Assert.Empty(look.Errors);
    }

    [BrowserFact]
    public async Task Log_shows_how_many_events_arrived_while_paused()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync();
        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/log")).AliveAsync();
        await look.Button("Pause").ClickAsync();
        await Assertions.Expect(look.Button("Resume")).ToBeVisibleAsync();
        for (var i = 0; i < MeshFeed.MaxLog + 250; i++)
            stage.State.Mesh!.Note(LogKind.Status, $"event {i}");
        await Assertions.Expect(look.Test("unseen")).ToHaveCountAsync(0);
        await look.Button("Resume").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Test("unseen"), "2");
        await BrowserPage.ContainsTextAsync(look.Test("unseen"), "events were discarded before this page could show them");
        await look.Button("Clear").ClickAsync();
        await Assertions.Expect(look.Test("unseen")).ToHaveCountAsync(0);
    }

    [BrowserTheory, InlineData(1280), InlineData(390)]
    public async Task The_hubs_page_counts_networks_sessions_and_refusals(int width)
    {
        await using DashboardRig stage = await DashboardRig.StartAsync(withHubPage: true);
        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.HubUrl}/dashboard", width)).AliveAsync();
        await BrowserPage.ContainsTextAsync(look.Test("sessions"), "1 of");
        await stage.JoinAsync("work");
        await BrowserPage.ContainsTextAsync(look.Test("sessions"), "2 of", within: 6_000);
        await BrowserPage.ContainsTextAsync(look.Page.Locator("[aria-labelledby=networks]").First, "work");
        await BrowserPage.ContainsTextAsync(look.Page.Locator(".log"), "is in work");
        await Assert.ThrowsAnyAsync<Exception>(async () =>
        {
            using System.Net.WebSockets.ClientWebSocket nobody = new();
            await nobody.ConnectAsync(new($"ws{stage.HubUrl[4..]}/?peerId=nobody"), CancellationToken.None);
            await nobody.ReceiveAsync(new byte[64], CancellationToken.None);
            throw new InvalidOperationException(nobody.CloseStatusDescription);
        });
        await BrowserPage.ContainsTextAsync(look.Page.Locator("[aria-labelledby=refused]").First, "invalid_peer_id");
        Assert.Empty(look.Errors);
    }
}
