using System.Net;
using System.Net.Sockets;
using Microsoft.Playwright;
using PeerPigeon.Dashboard.Tests.Host;
using static Microsoft.Playwright.Assertions;

namespace PeerPigeon.Dashboard.Tests.Samples;

/// <summary>Runs the Lobby sample. Set <c>LOBBY_SCREENSHOTS</c> to a directory to keep a picture of each tab.</summary>
[Collection(InBrowser.Name)]
[Trait("Category", "Long")]
public sealed class LobbyTests(Chromium chromium)
{
    private const string Markup = "<img src=x onerror=alert(1)><b>hello</b>";

    private readonly string _url = $"http://127.0.0.1:{FindFreePort()}";

    [BrowserFact]
    public async Task Two_tabs_and_a_peer_share_a_private_room_that_another_room_does_not_see()
    {
        using LobbyProcess server = new("--urls", _url);
        await server.PrintsAsync("Now listening");
        await using BrowserPage anna = await EnterAsync("Open", "anna", "chess", guests: "ben");
        IDownload key = await anna.Page.RunAndWaitForDownloadAsync(() => anna.Page.ClickAsync("#key"));
        await using BrowserPage ben = await EnterAsync("Enter", "ben", "chess"), dora = await EnterAsync("Open", "dora", "poker");
        using LobbyProcess cleo = new("play", $"{_url}/mesh", "chess", "cleo", await key.PathAsync());
        await Expect(Items(anna, "players")).ToHaveTextAsync(["anna", "ben", "cleo (.NET)"]);

        await cleo.TypeAsync("/roll");
        await cleo.PrintsAsync("You rolled");
        await cleo.TypeAsync("<i>good luck</i>");
        await ben.Button("Roll").ClickAsync();
        await SayAsync(anna, Markup);

        await cleo.PrintsAsync($"anna: {Markup}");
        await Expect(ben.Page.Locator("#status")).ToContainTextAsync("You rolled");
        foreach (BrowserPage tab in (BrowserPage[])[anna, ben])
        {
            await Expect(tab.Page.Locator("#chat")).ToContainTextAsync($"anna: {Markup}");
            await Expect(tab.Page.Locator("#chat")).ToContainTextAsync("cleo (.NET): <i>good luck</i>");
            await Expect(Items(tab, "scores")).ToContainTextAsync(["cleo (.NET): ", "ben: "]);
            await Expect(tab.Page.Locator("li > *")).ToHaveCountAsync(0);
        }

        await SayAsync(dora, "anyone?");
        await Expect(Items(dora, "chat")).ToHaveTextAsync(["dora: anyone?"]);
        await Expect(Items(dora, "players")).ToHaveTextAsync(["dora"]);
        await Expect(Items(dora, "scores")).ToHaveCountAsync(0);
        await RequireRefusalsAsync(dora);
        await SaveScreenshotsAsync(anna, ben, dora);

        cleo.EndInput();
        await ben.Page.CloseAsync();
        await Expect(Items(anna, "players")).ToHaveTextAsync(["anna"]);
        await anna.Button("Close room").ClickAsync();
        await Expect(anna.Page.Locator("#status")).ToHaveTextAsync("The room is closed.");
        Assert.Empty(anna.Errors);
        Assert.DoesNotContain(server.Lines, line => line.Contains("dead letters", StringComparison.Ordinal));
    }

    private static int FindFreePort()
    {
        using TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }

    private static ILocator Items(BrowserPage tab, string list) => tab.Page.Locator($"#{list} li");

    private static async Task SayAsync(BrowserPage tab, string text)
    {
        await tab.Page.FillAsync("#text", text);
        await tab.Button("Send").ClickAsync();
    }

    private static async Task SaveScreenshotsAsync(params BrowserPage[] tabs)
    {
        if (Environment.GetEnvironmentVariable("LOBBY_SCREENSHOTS") is not { } directory)
            return;
        foreach ((int index, BrowserPage tab) in tabs.Index())
            await tab.Page.ScreenshotAsync(new PageScreenshotOptions { Path = Path.Combine(directory, $"tab-{index}.png") });
    }

    private async Task RequireRefusalsAsync(BrowserPage uninvited)
    {
        string[] errors = await uninvited.Page.EvaluateAsync<string[]>("""
            async () => {
              const call = await (await import("/signalr.js")).connect("/gateway"), room = ["chess"], ignore = () => {};
              const calls = [
                call("GetKey", room), call("Roll", room), call("Say", ["chess", "x"]), call("Listen", room, ignore), call("Watch", room, ignore)];
              return Promise.all(calls.map(one => one.then(() => "allowed", error => error.message)));
            }
            """);
        Assert.Equal(Enumerable.Repeat("There is no room chess, or you are not invited.", 5), errors);
        Assert.Equal(409, await uninvited.Page.EvaluateAsync<int>("async () => (await fetch('/rooms/chess', { method: 'DELETE' })).status"));

        using HttpClient anonymous = new();
        using HttpResponseMessage response = await anonymous.PostAsync(new Uri($"{_url}/gateway/negotiate"), content: null);
        Assert.Equal(HttpStatusCode.Unauthorized, response.StatusCode);
    }

    private async Task<BrowserPage> EnterAsync(string button, string name, string room, string guests = "")
    {
        BrowserPage tab = await chromium.OpenAsync(_url, width: 820);
        await tab.Page.FillAsync("#name", name);
        await tab.Page.FillAsync("#room", room);
        await tab.Page.FillAsync("#guests", guests);
        await tab.Button(button).ClickAsync();
        await Expect(tab.Page.Locator("#players")).ToContainTextAsync(name);
        return tab;
    }
}
