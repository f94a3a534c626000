using Newtonsoft.Json.Linq;
using PeerPigeon.Interop.Tests.Members;

namespace PeerPigeon.Interop.Tests.Browser;

/// <summary>An unmodified tab and a native process two hops apart read each other's records through a native process between them.</summary>
[Collection(ProcessCollection.Name)]
public sealed class RecordsInTabsTests(ChromiumBrowser chromium) : IClassFixture<ChromiumBrowser>
{
    [BrowserFact]
    public async Task A_tab_and_a_process_two_hops_away_read_what_the_other_wrote()
    {
        await using Testbed testbed = await Testbed.StartAsync(chromium, original: null);
        // A process with only direct links cannot link with a tab.
        NativePeer far = await testbed.NativeAsync("gaming", "direct", "--no-fallback");
        NativePeer between = await testbed.NativeAsync("gaming", "webrtc", "--no-fallback");
        Tab tab = await testbed.TabAsync("gaming");
        await testbed.PhaseAsync(
            "links",
            () => Task.WhenAll(
                far.LinkedAsync([between.PeerId], testbed.LinkTimeout),
                between.LinkedAsync([far.PeerId, tab.PeerId], testbed.LinkTimeout),
                tab.LinkedAsync([between.PeerId], testbed.LinkTimeout)));

        await testbed.PhaseAsync("the tab reads what the process wrote", async () =>
        {
            JObject put = await far.Process.CommandAsync("dhtPut", ("key", "greeting"), ("value", new JObject { ["text"] = "hello tab" }));
            Assert.True((bool)put["ok"]!, put.ToString());
            Assert.Equal("hello tab", (await tab.ReadRecordAsync("greeting"))?["text"]);
        });
        await testbed.PhaseAsync("the process reads what the tab wrote", async () =>
        {
            await tab.WriteRecordAsync("answer", "hello process");
            // Poll, because the tab is not notified when its neighbour has adopted the record.
            string value = await Polling.UntilAsync(
                async () => (string?)(await far.Process.CommandAsync("dhtGet", ("key", "answer")))["result"]?.SelectToken("value"),
                BrowserTimeouts.Event,
                "record of the tab");
            Assert.Equal("hello process", value);
        });
        await testbed.PhaseAsync("they are not linked, and a key that nobody wrote is answered in time", async () =>
        {
            Assert.DoesNotContain(far.PeerId, await tab.LinksAsync());
            Assert.Null(await tab.ReadRecordAsync("nobody-wrote-this"));
        });
    }
}
