using Microsoft.Playwright;
using PeerPigeon.Dashboard.Tests.Host;
using PeerPigeon.Protocol;

namespace PeerPigeon.Dashboard.Tests.Pages;

/// <summary>User input is accepted whole or refused with the reason. It is never truncated or reinterpreted.</summary>
[Collection(InBrowser.Name)]
[Trait("Category", "Long")]
public sealed class TypedTests(Chromium chromium)
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    [BrowserFact]
    public async Task A_long_message_of_many_lines_arrives_whole_and_one_too_long_is_refused_with_its_length()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync();
        JoinedPeer friend = await stage.JoinAsync("gaming");
        TaskCompletionSource<string> received = new(TaskCreationOptions.RunContinuationsAsynchronously);
        friend.Mesh.MessageReceived += (_, message) => received.TrySetResult((string)message.Content!);
        await Until.HoldsAsync(() => stage.Mesh.GetStatus().ConnectedCount == 1, "link");
        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/messages", 390)).AliveAsync();
        ILocator field = look.Page.GetByLabel("Message", new() { Exact = true }), alert = look.Page.GetByRole(AriaRole.Alert);

        string pasted = string.Join('\n', Enumerable.Range(0, 6_000).Select(line => $"  {line} größer"));
        await PasteAsync(look, field, pasted);
        await field.PressAsync("Enter");
        Assert.Equal(pasted, await received.Task.WaitAsync(WaitTimeout));
        await Assertions.Expect(field).ToHaveValueAsync("");
        await BrowserPage.ContainsTextAsync(look.Page.GetByRole(AriaRole.Log), "characters in total");
        await look.Button("Show all").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Page.GetByRole(AriaRole.Log), "5999 größer");

        // One message is larger than a frame by itself, and the other only with its envelope.
        foreach ((int length, string said) in ((int, string)[])[
            (300_000, "300000 characters exceed"), (ProtocolLimits.Default.MaxFrameBytes - 10, "envelope included, exceeds")])
        {
            string tooLong = new('x', length);
            await PasteAsync(look, field, tooLong);
            await look.UseAsync(look.Button("Send"));
            await BrowserPage.ContainsTextAsync(alert, said);
            await Assertions.Expect(field).ToHaveValueAsync(tooLong);
        }

        Assert.Empty(look.Errors);
    }

    [BrowserFact]
    public async Task A_name_and_a_key_that_are_too_long_are_refused_with_their_length()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync();
        await using BrowserPage look = await (await chromium.OpenAsync(stage.Url)).AliveAsync();
        await look.Page.GetByLabel("Another network").FillAsync(new string('n', 65));
        await look.Button("Switch").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Test("switch-note"), "65 characters exceeds 64");

        await look.Tab("Data").ClickAsync();
        await look.Page.GetByLabel("Key", new() { Exact = true }).FillAsync(new string('k', 513));
        await look.Button("Look up").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Page.GetByRole(AriaRole.Alert), "513");
    }

    [BrowserFact]
    public async Task Malformed_JSON_is_stored_as_text_only_after_a_confirmation()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync();
        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/data")).AliveAsync();
        ILocator answer = look.Test("record-result"), value = look.Page.GetByLabel("Value, JSON or plain text");
        const string Broken = "{\"ada\": 3";
        await look.Page.GetByLabel("Key", new() { Exact = true }).FillAsync("scores");
        await value.FillAsync(Broken);
        await look.Button("Put").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Dialog, "looks like JSON but is invalid");
        Assert.Equal("", await AccessibilityTests.ViolationsAsync(look.Page));
        await look.Button("Back").ClickAsync();
        await Assertions.Expect(look.Dialog).ToBeHiddenAsync();
        await Assertions.Expect(value).ToHaveValueAsync(Broken);
        Assert.Null(await stage.Mesh.Dht.GetAsync("scores"));

        await look.Button("Put").ClickAsync();
        await look.Button("Keep as text").ClickAsync();
        await BrowserPage.ContainsTextAsync(answer, "Written as 'scores'");
        Assert.Equal(Broken, (string?)(await stage.Mesh.Dht.GetAsync("scores"))!.Value);

        await Assertions.Expect(value).ToHaveValueAsync("");
        await value.FillAsync("plain, as it is");
        await look.Button("Put").ClickAsync();
        await look.Button("Replace it").ClickAsync();
        await Until.HoldsAsync(async () => (await stage.Mesh.Dht.GetAsync("scores"))!.Value.ToString() == "plain, as it is", "plain text");
    }

    [BrowserFact]
    public async Task Quick_networks_are_offered_beside_those_that_the_hub_lists()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync();
        stage.Mesh.SetAllowGlobalFallback(false);
        (await stage.JoinAsync("team-alpha")).Mesh.SetAllowGlobalFallback(false);
        await using BrowserPage look = await (await chromium.OpenAsync(stage.Url)).AliveAsync();
        ILocator offered = look.Page.GetByRole(AriaRole.Group, new() { Name = "Known networks" }).GetByRole(AriaRole.Button);
        await Assertions.Expect(offered).ToHaveTextAsync(
            ["global", "gaming", "work", "family", "test", "team-alpha"], new() { Timeout = BrowserPage.PageTimeout });
    }

    private static async Task PasteAsync(BrowserPage look, ILocator field, string text)
    {
        await look.Page.EvaluateAsync("text => navigator.clipboard.writeText(text)", text);
        await field.FocusAsync();
        await look.Page.Keyboard.PressAsync("Control+A");
        await look.Page.Keyboard.PressAsync("Control+V");
        await Assertions.Expect(field).ToHaveValueAsync(text);
    }
}
