using PeerPigeon.Interop.Tests.Browser;
using PeerPigeon.Interop.Tests.Members;

namespace PeerPigeon.Interop.Tests.Firefox;

/// <summary>Unmodified PeerPigeon 1.1.3 in Firefox interoperates with a native peer.</summary>
[Collection(ProcessCollection.Name)]
public sealed class FirefoxTests(FirefoxBrowser firefox) : IClassFixture<FirefoxBrowser>
{
    [FirefoxTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Firefox_and_a_native_peer_exchange_messages_binary_data_and_streams_within_their_network(bool firefoxOffers)
    {
        // The link is established from the offer of the peer with the greater id.
        string nativeId = new('7', 40), tabId = new(firefoxOffers ? 'b' : '3', 40);
        await using Testbed testbed = await Testbed.StartAsync(firefox, original: null);
        Tab outsider = await testbed.TabAsync("work");

        // Firefox gathers only loopback candidates (user.js), and a native peer accepts those when it is bound to loopback.
        NativePeer native = await testbed.NativeAsync("gaming", "webrtc", "--peer-id", nativeId, "--udp", "127.0.0.1:0", "--no-fallback");
        Tab tab = await testbed.TabAsync("gaming", tabId);

        IsolationScenario scenario = new(testbed, [tab, native], outsider);
        await scenario.PlayAsync();
        await scenario.StreamAsync(tab, native);
        await scenario.CompareAsync();
        await testbed.PhaseAsync("the expected side offered", async () => Assert.Equal(firefoxOffers, await tab.IsOffererAsync(nativeId)));
    }
}
