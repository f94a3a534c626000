using PeerPigeon.Cli.Tests.Processes;
using PeerPigeon.Interop.Tests.Members;

namespace PeerPigeon.Interop.Tests.Browser;

/// <summary>
/// A mesh of only tabs. It checks the native hub's support for legacy peers, and on the legacy hub it is the baseline for the mixed tests.
/// </summary>
[Collection(ProcessCollection.Name)]
public sealed class TabsTests(ChromiumBrowser chromium, OriginalHub original) : IClassFixture<ChromiumBrowser>, IClassFixture<OriginalHub>
{
    [BrowserTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Three_tabs_in_gaming_exchange_messages_and_a_tab_in_work_receives_none(bool onOriginalHub)
    {
        await using Cast cast = await Cast.StartAsync(chromium, onOriginalHub ? original : null);
        Tab worker = await cast.TabAsync("work");
        Tab[] gaming = await Task.WhenAll("3ae".Select(digit => cast.TabAsync("gaming", new string(digit, 40))));
        GamingAndWork story = new(cast, gaming, worker);
        await story.PlayAsync();
        Assert.True(
            await gaming[2].OffersAsync() >= 2,
            "the greatest id offers to both others, but the page did not see that: its waits for offers to end are in vain");
        await story.StreamAsync(gaming[0], gaming[1]);
        await story.CompareAsync();
        await story.VanishAsync(gaming[2]);
    }
}
