using System.Net;
using System.Net.Sockets;
using Microsoft.Playwright;
using PeerPigeon.Dashboard.Tests.Host;
using static Microsoft.Playwright.Assertions;

namespace PeerPigeon.Dashboard.Tests.Samples;

/// <summary>Runs the Lobby sample. Its tabs have the size of a phone.</summary>
[Collection(InBrowser.Name)]
[Trait("Tier", "Commit")]
public sealed class LobbyTests(Chromium chromium)
{
    private const string Markup = "<img src=x onerror=alert(1)><b>hello</b>";

    private readonly string _url = $"http://127.0.0.1:{FindFreePort()}";

    [BrowserFact]
    public async Task Two_tabs_and_a_peer_share_a_private_room_that_another_room_does_not_see()
    {
        await NpmPackage.InstallSampleAsync(Repository.PathOf("docs/samples/Lobby"));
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
        await Expect(ben.Page.Locator("#chat")).ToContainTextAsync("ben rolls");
        await Expect(ben.Page.Locator("#key")).ToBeHiddenAsync();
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
        await anna.SaveScreenshotAsync("lobby");

        cleo.EndInput();
        await ben.Page.CloseAsync();
        await Expect(Items(anna, "players")).ToHaveTextAsync(["anna"]);
        await anna.Button("Close room").ClickAsync();
        await Expect(anna.Page.Locator("#status")).ToContainTextAsync("The room is closed");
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

    private static async Task RequireRefusalsAsync(BrowserPage uninvited)
    {
        Assert.Equal("forbidden", await uninvited.Page.EvaluateAsync<string>("""
            async () => {
              const room = (await import("/pages/client.js")).connect("/pages", { room: "chess" });
              return room.ask("history", {}).catch(error => error.code).finally(() => room.close());
            }
            """));
        Assert.Equal(204, await uninvited.Page.EvaluateAsync<int>("async () => (await fetch('/rooms/chess/key')).status"));
        Assert.Equal(409, await uninvited.Page.EvaluateAsync<int>("async () => (await fetch('/rooms/chess', { method: 'DELETE' })).status"));
    }

    private async Task<BrowserPage> EnterAsync(string button, string name, string room, string guests = "")
    {
        BrowserPage tab = await chromium.OpenAsync(_url, width: 390);
        await tab.Page.FillAsync("#name", name);
        await tab.Page.FillAsync("#room", room);
        await tab.Page.FillAsync("#guests", guests);
        await tab.Button(button).ClickAsync();
        await Expect(tab.Page.Locator("#players")).ToContainTextAsync(name);
        return tab;
    }
}
