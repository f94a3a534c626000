using Newtonsoft.Json.Linq;
using PeerPigeon.Interop.Tests.Members;

namespace PeerPigeon.Interop.Tests.Browser;

/// <summary>Direct messages to a PeerPigeon 1.1.3 tab. It sends no acknowledgements, but the sender still reports whether it was reached.</summary>
[Collection(ProcessCollection.Name)]
public sealed class DirectMessagesToTabsTests(ChromiumBrowser chromium) : IClassFixture<ChromiumBrowser>
{
    [BrowserTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Direct_message_to_a_paused_tab_fails_with_not_acknowledged(bool fromAfar)
    {
        await using Testbed testbed = await Testbed.StartAsync(chromium, original: null);
        NativePeer between = await testbed.NativeAsync("gaming", "webrtc", "--no-fallback");
        Tab tab = await testbed.TabAsync("gaming");
        NativePeer sender = between;
        await testbed.PhaseAsync("links", () => tab.LinkedAsync([between.PeerId], testbed.LinkTimeout));
        if (fromAfar)
        {
            // A process with only direct links cannot link with a tab.
            sender = await testbed.NativeAsync("gaming", "direct", "--no-fallback");
            await testbed.PhaseAsync("links", () => sender.LinkedAsync([between.PeerId], testbed.LinkTimeout));
        }

        await testbed.PhaseAsync("a message that arrives", async () =>
        {
            JObject reply = await sender.Process.CommandAsync("dm", ("to", tab.PeerId), ("content", "to one awake"));
            Assert.True((bool)reply["ok"]!, reply.ToString());
            Assert.False((bool)reply["result"]!["acknowledged"]!);
            await tab.ReceivesAsync(["to one awake"]);
        });
        await testbed.PhaseAsync("a message to a tab that stands still", async () =>
        {
            await using (await tab.FreezeAsync())
            {
                JObject reply = await sender.Process.CommandAsync("dm", ("to", tab.PeerId), ("content", "to one asleep"));
                Assert.Equal("not_acknowledged", (string?)reply["error"]?["code"]);
            }
        });
        await testbed.PhaseAsync("it wakes, and hears that one too, once", async () =>
        {
            await tab.ReceivesAsync(["to one asleep"]);
            await sender.DirectAsync(tab.PeerId, "to one awake again");
            await tab.ReceivesAsync(["to one awake again"]);
            Assert.Equal(["to one awake", "to one asleep", "to one awake again"], (await tab.ReceivedAsync()).Select(text => text.Content));
        });
    }

    [BrowserFact]
    public async Task A_tab_and_a_process_encrypt_for_each_other()
    {
        await using Testbed testbed = await Testbed.StartAsync(chromium, original: null);
        NativePeer backend = await testbed.NativeAsync("gaming", "webrtc", "--no-fallback");
        Tab tab = await testbed.TabAsync("gaming");
        await testbed.PhaseAsync("links", () => tab.LinkedAsync([backend.PeerId], testbed.LinkTimeout));

        await testbed.PhaseAsync("from the tab", async () =>
        {
            await tab.EncryptedAsync(backend.PeerId, "psst, process");
            JObject message = await backend.Process.EventAsync("message", line => (string?)line["content"] == "psst, process");
            Assert.Equal((true, true), ((bool)message["direct"]!, (bool)message["encrypted"]!));
        });
        await testbed.PhaseAsync("from the process", async () =>
        {
            JObject refused = await backend.Process.CommandAsync("dm", ("to", tab.PeerId), ("content", "psst"), ("requireEncryption", true));
            Assert.Equal("not_encrypted", (string?)refused["error"]?["code"]);
            JObject reply = await backend.Process.CommandAsync(
                "dm", ("to", tab.PeerId), ("content", "psst, tab"), ("requireEncryption", true), ("allowLegacyEncryption", true));
            Assert.True((bool)reply["ok"]!, reply.ToString());
            await tab.ReceivesAsync(["psst, tab"]);
            Assert.Equal(["psst, tab"], await tab.ReceivedEncryptedAsync());
        });
        await testbed.PhaseAsync("in a group", async () =>
        {
            JObject joined = await backend.Process.CommandAsync("groupKey", ("key", JObject.Parse(await tab.GroupAsync("friends"))));
            Assert.Equal("friends", (string?)joined["result"]?["group"]);
            await tab.ToGroupAsync("friends", "hello, friends");
            JObject message = await backend.Process.EventAsync("message", line => (string?)line["content"] == "hello, friends");
            Assert.Equal((false, true), ((bool)message["direct"]!, (bool)message["encrypted"]!));
            Assert.True((bool)(await backend.Process.CommandAsync("send", ("content", "hello, tab"), ("group", "friends")))["ok"]!);
            await tab.ReceivesAsync(["hello, tab"]);
            Assert.Equal(["psst, tab", "hello, tab"], await tab.ReceivedEncryptedAsync());
        });
    }
}
