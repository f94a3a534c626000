using System.Numerics;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.Tests.Processes;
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
        await using Cast cast = await Cast.StartAsync(chromium, original: null);
        // Only the tab makes offers, which it does to smaller ids. So the two processes have no link with each other.
        await File.WriteAllTextAsync(_passive, "peerpigeon.topology.auto-discovery = off");
        Tab tab = await cast.TabAsync("bank", new string('f', 40));
        Backend sender = await cast.BackendAsync("bank", "webrtc", "--no-fallback", "--config", _passive);
        await cast.PhaseAsync("links", () => tab.LinkedAsync([sender.PeerId], cast.LinkPatience));
        // It has no key, so the message is not encrypted and the tab sees its numbers.
        Backend receiver = await cast.BackendAsync("bank", "webrtc", "--no-fallback", "--config", _passive, "--peer-id", new string('e', 40));
        await cast.PhaseAsync("links", () => tab.LinkedAsync([sender.PeerId, receiver.PeerId], cast.LinkPatience));
        await receiver.LinkedAsync([tab.PeerId], cast.LinkPatience);
        var content = new JObject { ["id"] = 9_007_199_254_740_993, ["7"] = new JArray(new JValue(BigInteger.Pow(7, 40)), JValue.CreateNull(), 0.5) };

        await sender.Process.CommandAsync("dm", ("to", receiver.PeerId), ("content", content));

        JObject message = await receiver.Process.EventAsync("message", line => line["content"] is JObject);
        Assert.Equal((1, true, false), ((int)message["hops"]!, (bool)message["verified"]!, (bool)message["encrypted"]!));
        Assert.True(JToken.DeepEquals(content, message["content"]), message.ToString());
    }
}
