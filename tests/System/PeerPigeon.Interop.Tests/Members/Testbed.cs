using PeerPigeon.Interop.Tests.Browser;
using Xunit.Sdk;

namespace PeerPigeon.Interop.Tests.Members;

/// <summary>A hub and the tabs and processes that a test connects to it. A failed phase is reported with the state of every member.</summary>
internal sealed class Testbed : IAsyncDisposable
{
    private readonly ITabBrowser _browser;
    private readonly HubInUse _hub;
    private readonly List<IMember> _members = [];

    private Testbed(ITabBrowser browser, HubInUse hub) => (_browser, _hub) = (browser, hub);

    /// <param name="browser">The browser for the tabs.</param>
    /// <param name="original">The legacy hub, or null to start a native hub.</param>
    public static async Task<Testbed> StartAsync(ITabBrowser browser, OriginalHub? original) => new(browser, await HubInUse.StartAsync(original));

    /// <summary>How long a native process and another member may take to link on this hub.</summary>
    public TimeSpan LinkTimeout => _hub.IsOriginal ? BrowserTimeouts.LegacyMesh : BrowserTimeouts.Mesh;

    /// <summary>Opens a tab and connects it to this hub, or to the given one.</summary>
    public async Task<Tab> TabAsync(string network, string? peerId = null, Uri? hub = null)
    {
        Tab tab = await Tab.OpenAsync(_browser, network, peerId);
        Add(tab);
        await tab.ConnectAsync(hub ?? _hub.Address);
        return tab;
    }

    /// <summary>Starts a native process that joins a network.</summary>
    /// <param name="network">Its network.</param>
    /// <param name="link">What kind of links it offers.</param>
    /// <param name="more">Further arguments.</param>
    public async Task<NativePeer> NativeAsync(string network, string link, params IEnumerable<string> more)
    {
        NativePeer backend = await NativePeer.JoinAsync(_hub.Address, network, link, more);
        Add(backend);
        return backend;
    }

    public async Task PhaseAsync(string phase, Func<Task> act)
    {
        try
        {
            await act();
        }
        catch (Exception failure)
        {
            throw new XunitException($"phase '{phase}': {failure.Message}\n{await DescribeAsync()}", failure);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (IMember member in _members)
            await member.DisposeAsync();
        await _hub.DisposeAsync();
    }

    private void Add(IMember member)
    {
        lock (_members)
            _members.Add(member);
    }

    private async Task<string> DescribeAsync() => string.Join('\n', await Task.WhenAll(_members.Select(member => member.DescribeAsync())));
}
