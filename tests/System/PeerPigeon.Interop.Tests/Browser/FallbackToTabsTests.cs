using PeerPigeon.Interop.Tests.Members;

namespace PeerPigeon.Interop.Tests.Browser;

/// <summary>
/// Fallback and return with unmodified tabs as the other peers. It needs the native hub: the 1.1.3 hub does not report a tab at home to a peer in
/// fallback, and a tab sends no sighting.
/// </summary>
[Collection(ProcessCollection.Name)]
public sealed class FallbackToTabsTests(ChromiumBrowser chromium) : IClassFixture<ChromiumBrowser>, IDisposable
{
    private readonly string _config = Path.GetTempFileName();

    [BrowserFact]
    public async Task A_process_alone_in_gaming_chats_with_tabs_in_global_until_a_tab_comes_to_gaming()
    {
        await File.WriteAllTextAsync(_config, "peerpigeon.fallback { delay = 2s, return-dwell = 1s, flap-window = 0 }");
        await using Testbed testbed = await Testbed.StartAsync(chromium, original: null);
        Tab[] globalTabs = await Task.WhenAll(testbed.TabAsync("global"), testbed.TabAsync("global"));
        NativePeer gamer = await testbed.NativeAsync("gaming", "webrtc", "--config", _config);

        await testbed.PhaseAsync("it falls back", async () =>
        {
            await gamer.Process.EventAsync("network", line => (string?)line["networkName"] == "global", BrowserTimeouts.Mesh);
            await Task.WhenAll(globalTabs.Select(tab => tab.LinkedAsync([gamer.PeerId], testbed.LinkTimeout)));
            await gamer.LinkedAsync([.. globalTabs.Select(tab => tab.PeerId)], testbed.LinkTimeout);
        });
        await testbed.PhaseAsync("it chats with the tabs in global", async () =>
        {
            await gamer.BroadcastAsync("anybody here?");
            await globalTabs[0].BroadcastAsync("we two");
            await Task.WhenAll(globalTabs.Select(tab => tab.ReceivesAsync(["anybody here?"])));
            await Task.WhenAll(gamer.ReceivesAsync(["we two"]), globalTabs[1].ReceivesAsync(["we two"]));
        });
        Tab friend = await testbed.TabAsync("gaming");
        await testbed.PhaseAsync("a tab comes to gaming, and it returns", async () =>
        {
            await gamer.Process.EventAsync("network", line => (string?)line["networkName"] == "gaming", BrowserTimeouts.Mesh);
            await friend.LinkedAsync([gamer.PeerId], testbed.LinkTimeout);
            await Task.WhenAll(globalTabs.Select(tab => tab.UnlinkedAsync(gamer.PeerId)));
        });
        await testbed.PhaseAsync("what is said in gaming stays there", async () =>
        {
            // Nothing waits for this one: the two tabs may have been connected only through the process.
            await globalTabs[0].BroadcastAsync("is it gone?");
            await gamer.BroadcastAsync("home again");
            await friend.ReceivesAsync(["home again"]);
            await friend.BroadcastAsync("welcome");
            await gamer.ReceivesAsync(["welcome"]);
        });

        Assert.Equal(["home again"], Contents(await friend.ReceivedAsync()));
        Assert.Equal(["anybody here?"], Contents(await globalTabs[0].ReceivedAsync()));
        Assert.Equal(["anybody here?", "we two"], Contents(await globalTabs[1].ReceivedAsync()).Where(text => text != "is it gone?").Order());
        Assert.Equal(["we two", "welcome"], Contents(await gamer.ReceivedAsync()));
    }

    public void Dispose() => File.Delete(_config);

    private static IEnumerable<string> Contents(IEnumerable<ReceivedText> received) => received.Select(text => text.Content);
}
