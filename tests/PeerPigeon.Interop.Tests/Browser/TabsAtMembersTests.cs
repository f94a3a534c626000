using PeerPigeon.Cli.Tests.Processes;
using PeerPigeon.Interop.Tests.Members;

namespace PeerPigeon.Interop.Tests.Browser;

/// <summary>Unmodified PeerPigeon 1.1.3 tabs bootstrap through a member instead of a hub.</summary>
[Collection(ProcessCollection.Name)]
public sealed class TabsAtMembersTests(ChromiumBrowser chromium) : IClassFixture<ChromiumBrowser>
{
    [BrowserFact]
    public async Task Two_tabs_join_through_a_member_and_all_peers_exchange_broadcasts()
    {
        await using Cast cast = await Cast.StartAsync(chromium, original: null);
        Backend member = await cast.BackendAsync("gaming", "webrtc", "--http", "0", "--newcomers"), other = await cast.BackendAsync("gaming", "webrtc");
        await member.LinkedAsync([other.PeerId], cast.LinkPatience);
        Uri address = new((string)member.Process.Events[0]["http"]!);

        Tab[] tabs = await Task.WhenAll(cast.TabAsync("gaming", hub: address), cast.TabAsync("gaming", hub: address));
        await cast.PhaseAsync("both have a link with the member", () => member.LinkedAsync([.. tabs.Select(tab => tab.PeerId)], cast.LinkPatience));
        IMember[] all = [member, other, .. tabs];
        await cast.PhaseAsync("each is heard by all others", async () =>
        {
            foreach (IMember speaker in all)
            {
                await speaker.BroadcastAsync($"from {speaker.PeerId}");
                await Task.WhenAll(all.Where(listener => listener != speaker).Select(listener => listener.HearsAsync([$"from {speaker.PeerId}"])));
            }
        });
    }
}
