using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;
using PeerPigeon.AspNetCore;
using PeerPigeon.Dashboard.Tests.Host;

namespace PeerPigeon.Dashboard.Tests.Pages;

/// <summary>The scripts of docs/build/api.md in a browser: they receive every event once, whatever responds while the node is down.</summary>
[Collection(InBrowser.Name)]
[Trait("Category", "Long")]
public sealed class EventSourceTests(Chromium chromium)
{
    private const string Token = "0123456789abcdef0123";

    [BrowserTheory]
    [InlineData(null, "listen(take)")]
    [InlineData(Token, $"listenWith('{Token}', take)")]
    public async Task Documented_scripts_miss_no_event_when_the_node_behind_a_proxy_is_down(string? token, string call)
    {
        await using HubHost node = await HubHost.StartAsync(
            akka => akka.WithPeerPigeon(mesh => mesh.NetworkName = "gaming"),
            services => services.AddPeerPigeon(),
            app => app.MapPeerPigeonApi(new() { Token = token }));
        IPeerPigeonMesh mesh = node.Services.GetRequiredService<IPeerPigeonMesh>();
        await using ErrorPage proxy = await ErrorPage.StartAsync(502);
        await using CuttableProxy wire = CuttableProxy.To(node.Url);
        await using BrowserPage look = await chromium.OpenAsync($"{wire.Url}/health/live");
        await look.Page.EvaluateAsync($"() => {{ {Scripts()}\nwindow.received = []; const take = event => window.received.push(event); {call}; }}");
        await ReceivedAsync(1);

        await wire.CutAsync();
        wire.Restore(proxy.Url);
        await Until.HoldsAsync(() => proxy.Events >= 2, "second try");      // an undisturbed EventSource makes one request
        mesh.SetAllowGlobalFallback(false);
        await Until.HoldsAsync(() => !mesh.GetStatus().AllowGlobalFallback, "change");

        await wire.CutAsync();
        wire.Restore(node.Url);
        await ReceivedAsync(2);
        mesh.SetAllowGlobalFallback(true);
        await ReceivedAsync(3);
        Assert.Equal(
            ["status true", "status false", "status true"],
            await look.Page.EvaluateAsync<string[]>("() => window.received.map(event => `${event.event} ${event.status?.allowGlobalFallback}`)"));

        Task ReceivedAsync(int events) => look.Page.WaitForFunctionAsync("events => window.received.length >= events", events);
    }

    private static string Scripts() => string.Join('\n', Regex.Matches(
        File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "docs", "build", "api.md")), "```js\n(?<script>.*?)```",
        RegexOptions.Singleline | RegexOptions.ExplicitCapture, TimeSpan.FromSeconds(1)).Select(found => found.Groups["script"].Value));
}
