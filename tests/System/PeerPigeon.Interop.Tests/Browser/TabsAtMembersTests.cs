using PeerPigeon.Interop.Tests.Members;

namespace PeerPigeon.Interop.Tests.Browser;

/// <summary>Unmodified PeerPigeon 1.1.3 tabs bootstrap through a member instead of a hub.</summary>
[Collection(ProcessCollection.Name)]
public sealed class TabsAtMembersTests(ChromiumBrowser chromium) : IClassFixture<ChromiumBrowser>
{
    [BrowserFact]
    public async Task Two_tabs_join_through_a_member_and_all_peers_exchange_broadcasts()
    {
        await using Testbed testbed = await Testbed.StartAsync(chromium, original: null);
        NativePeer member = await testbed.NativeAsync("gaming", "webrtc", "--http", "0", "--newcomers"), other = await testbed.NativeAsync("gaming", "webrtc");
        await member.LinkedAsync([other.PeerId], testbed.LinkTimeout);
        Uri address = new((string)member.Process.Events[0]["http"]!);

        Tab[] tabs = await Task.WhenAll(testbed.TabAsync("gaming", hub: address), testbed.TabAsync("gaming", hub: address));
        await testbed.PhaseAsync("both have a link with the member", () => member.LinkedAsync([.. tabs.Select(tab => tab.PeerId)], testbed.LinkTimeout));
        IMember[] all = [member, other, .. tabs];
        await testbed.PhaseAsync("each is heard by all others", async () =>
        {
            foreach (IMember speaker in all)
            {
                await speaker.BroadcastAsync($"from {speaker.PeerId}");
                await Task.WhenAll(all.Where(listener => listener != speaker).Select(listener => listener.ReceivesAsync([$"from {speaker.PeerId}"])));
            }
        });
    }
}
