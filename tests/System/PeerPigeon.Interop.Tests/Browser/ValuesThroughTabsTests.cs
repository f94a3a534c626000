using System.Numerics;
using Newtonsoft.Json.Linq;
using PeerPigeon.Interop.Tests.Members;

namespace PeerPigeon.Interop.Tests.Browser;

/// <summary>A tab of 1.1.3 rounds the numbers that it relays; native peers restore them.</summary>
[Collection(ProcessCollection.Name)]
public sealed class ValuesThroughTabsTests(ChromiumBrowser chromium) : IClassFixture<ChromiumBrowser>, IDisposable
{
    private readonly string _passive = Path.GetTempFileName();

    public void Dispose() => File.Delete(_passive);

    [BrowserFact]
    public async Task A_direct_message_that_a_tab_relays_keeps_its_numbers_and_its_signature()
    {
        await using Testbed testbed = await Testbed.StartAsync(chromium, original: null);
        // Only the tab makes offers, which it does to smaller ids. So the two processes have no link with each other.
        await File.WriteAllTextAsync(_passive, "peerpigeon.topology.auto-discovery = off");
        Tab tab = await testbed.TabAsync("bank", new string('f', 40));
        NativePeer sender = await testbed.NativeAsync("bank", "webrtc", "--no-fallback", "--config", _passive);
        await testbed.PhaseAsync("links", () => tab.LinkedAsync([sender.PeerId], testbed.LinkTimeout));
        // It has no key, so the message is not encrypted and the tab sees its numbers.
        NativePeer receiver = await testbed.NativeAsync("bank", "webrtc", "--no-fallback", "--config", _passive, "--peer-id", new string('e', 40));
        await testbed.PhaseAsync("links", () => tab.LinkedAsync([sender.PeerId, receiver.PeerId], testbed.LinkTimeout));
        await receiver.LinkedAsync([tab.PeerId], testbed.LinkTimeout);
        // Its unsigned broadcast shows the sender that it has no key.
        await receiver.BroadcastAsync("here");
        await sender.ReceivesAsync(["here"]);
        var content = new JObject { ["id"] = 9_007_199_254_740_993, ["7"] = new JArray(new JValue(BigInteger.Pow(7, 40)), JValue.CreateNull(), 0.5) };

        await sender.Process.CommandAsync("dm", ("to", receiver.PeerId), ("content", content));

        JObject message = await receiver.Process.EventAsync("message", line => line["content"] is JObject);
        Assert.Equal((1, true, false), ((int)message["hops"]!, (bool)message["verified"]!, (bool)message["encrypted"]!));
        Assert.True(JToken.DeepEquals(content, message["content"]), message.ToString());
    }
}
