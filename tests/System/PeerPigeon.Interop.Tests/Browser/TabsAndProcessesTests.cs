using PeerPigeon.Interop.Tests.Members;

namespace PeerPigeon.Interop.Tests.Browser;

/// <summary>Unmodified PeerPigeon 1.1.3 tabs and native processes form one mesh, on a native hub and on a legacy hub.</summary>
[Collection(ProcessCollection.Name)]
public sealed class TabsAndProcessesTests(ChromiumBrowser chromium, OriginalHub original) : IClassFixture<ChromiumBrowser>, IClassFixture<OriginalHub>
{
    private const string Link = "webrtc";

    [BrowserTheory]
    [Trait("Tier", "Commit")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Two_tabs_and_two_processes_in_gaming_exchange_messages_and_a_tab_in_work_receives_none(bool onOriginalHub)
    {
        await using Testbed testbed = await Testbed.StartAsync(chromium, onOriginalHub ? original : null);
        Tab worker = await testbed.TabAsync("work");

        // The peer with the greater id offers. These ids cover every combination of tab and process.
        Task<Tab>[] opening = [.. "3b".Select(digit => testbed.TabAsync("gaming", Id(digit)))];
        Task<NativePeer>[] joining = [.. "7f".Select(digit => testbed.NativeAsync("gaming", Link, "--peer-id", Id(digit)))];
        (Tab[] tabs, NativePeer[] processes) = (await Task.WhenAll(opening), await Task.WhenAll(joining));

        IsolationScenario scenario = new(testbed, [.. tabs, .. processes], worker);
        await scenario.PlayAsync();
        foreach ((Tab tab, NativePeer process) in tabs.Zip(processes))
            await scenario.StreamAsync(tab, process);
        await scenario.CompareAsync();
        await scenario.KillAsync(tabs[0]);
        await scenario.KillAsync(processes[1]);
    }

    [BrowserTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Five_tabs_and_five_processes_with_three_links_each_receive_every_broadcast(bool onOriginalHub)
    {
        await using Testbed testbed = await Testbed.StartAsync(chromium, onOriginalHub ? original : null);
        Task<Tab>[] opening = [.. "13579".Select(digit => testbed.TabAsync("gaming", Id(digit)))];
        Task<NativePeer>[] joining = [.. "2468a".Select(digit => testbed.NativeAsync("gaming", Link, "--peer-id", Id(digit), "--max-peers", "3"))];
        (Tab[] tabs, NativePeer[] processes) = (await Task.WhenAll(opening), await Task.WhenAll(joining));

        MultiHopScenario crowd = new(testbed, [.. tabs, .. processes]);
        await crowd.SettleAsync();
        await crowd.BroadcastAsync(100);
        await crowd.KillAsync(tabs[0]);
        await crowd.KillAsync(processes[0]);
        await crowd.SettleAsync();
        await crowd.BroadcastAsync(50);
    }

    private static string Id(char digit) => new(digit, 40);
}
