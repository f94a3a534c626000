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
        await using Testbed testbed = await Testbed.StartAsync(chromium, onOriginalHub ? original : null);
        Tab worker = await testbed.TabAsync("work");
        Tab[] gaming = await Task.WhenAll("3ae".Select(digit => testbed.TabAsync("gaming", new string(digit, 40))));
        IsolationScenario scenario = new(testbed, gaming, worker);
        await scenario.PlayAsync();
        Assert.True(
            await gaming[2].OffersAsync() >= 2,
            "the greatest id offers to both others, but the page did not see that: its waits for offers to end are in vain");
        await scenario.StreamAsync(gaming[0], gaming[1]);
        await scenario.CompareAsync();
        await scenario.KillAsync(gaming[2]);
    }
}
