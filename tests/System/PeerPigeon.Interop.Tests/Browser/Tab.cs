using System.Text.Json;
using PeerPigeon.Interop.Tests.Members;

namespace PeerPigeon.Interop.Tests.Browser;

/// <summary>A browser tab that runs one PeerPigeon 1.1.3 mesh (<c>page/tab.js</c>). Waits run inside the page and complete on mesh events.</summary>
internal sealed class Tab : IMember
{
    /// <summary>Extra time beyond the page's own timeout, after which the page counts as unresponsive.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    private const int ConsoleLines = 25;

    private readonly IBrowserPage _page;

    private Tab(IBrowserPage page, string network) => (_page, Network) = (page, network);

    public string PeerId { get; private set; } = "";

    public string Network { get; }

    /// <summary>Opens a tab with a mesh that is not connected yet.</summary>
    /// <param name="browser">The browser to open it in.</param>
    /// <param name="network">Its network.</param>
    /// <param name="peerId">40 hex digits; null for one that the package makes.</param>
    /// <param name="maxPeers">The option of that name.</param>
    public static async Task<Tab> OpenAsync(ITabBrowser browser, string network, string? peerId = null, int maxPeers = 3)
    {
        Tab tab = new(await browser.OpenPageAsync(), network);
        tab.PeerId = await tab.AskAsync<string>(
            "open", BrowserTimeouts.Start, "options => tab.open(options)", new { peerId, networkName = network, maxPeers });
        return tab;
    }

    public Task ConnectAsync(Uri hub) => AskAsync<object?>(
        $"connect to {hub}",
        BrowserTimeouts.Start,
        "url => tab.connect(url).then(() => null)",
        new UriBuilder(hub) { Scheme = "ws" }.Uri.AbsoluteUri.TrimEnd('/'));

    public async Task<IReadOnlyCollection<string>> LinksAsync() => await AskAsync<string[]>("links", BrowserTimeouts.Event, "() => tab.links()");

    /// <summary>The number of offers that it has started.</summary>
    public Task<int> OffersAsync() => AskAsync<int>("offers", BrowserTimeouts.Event, "() => tab.offers()");

    /// <summary>Whether the current link with a peer was established from this tab's offer.</summary>
    public Task<bool> IsOffererAsync(string peer) =>
        AskAsync<bool>($"role in the link with {Short(peer)}", BrowserTimeouts.Event, "id => tab.isOfferer(id)", peer);

    /// <summary>The number of links that it has lost or closed.</summary>
    public Task<int> LostLinksAsync() => AskAsync<int>("lost links", BrowserTimeouts.Event, "() => tab.state.gone.length");

    public Task<bool> IsOfferingAsync() => AskAsync<bool>("offers", BrowserTimeouts.Event, "() => tab.isOffering()");

    public Task LinkedAsync(IReadOnlyCollection<string> peers, TimeSpan within) => UntilAsync<bool>(
        $"links with {string.Join(", ", peers.Select(Short))}", within, "ids => () => !tab.isOffering() && ids.every(id => tab.links().includes(id))",
        peers);

    public Task UnlinkedAsync(string peer) => UntilAsync<bool>(
        $"end of the link with {Short(peer)}", BrowserTimeouts.Loss, "id => () => !tab.links().includes(id)", peer);

    public async Task BroadcastAsync(string content) =>
        Assert.NotNull(await AskAsync<string?>($"broadcast of '{content}'", BrowserTimeouts.Event, "content => tab.broadcast(content)", content));

    public async Task DirectAsync(string to, string content) => Assert.NotNull(
        await AskAsync<string?>(
            $"direct message to {Short(to)}", BrowserTimeouts.Event, "([to, content]) => tab.direct(to, content)", new[] { to, content }));

    /// <summary>Sends a message with 1.1.3's own encryption. It waits for the peer's key, which arrives soon after the link opens.</summary>
    public async Task EncryptedAsync(string to, string content)
    {
        await UntilAsync<bool>($"key of {Short(to)}", BrowserTimeouts.Event, "id => () => tab.hasKeyOf(id)", to);
        await AskAsync<object?>(
            $"encrypted message to {Short(to)}", BrowserTimeouts.Event, "([to, content]) => tab.encrypted(to, content).then(() => null)",
            new[] { to, content });
    }

    /// <summary>Makes a group.</summary>
    /// <returns>Its key.</returns>
    public async Task<string> GroupAsync(string id) =>
        (await AskAsync<JsonElement>($"group {id}", BrowserTimeouts.Event, "id => tab.group(id)", id)).GetRawText();

    public Task ToGroupAsync(string id, string content) => AskAsync<object?>(
        $"message to group {id}", BrowserTimeouts.Event, "([id, content]) => tab.toGroup(id, content).then(() => null)", new[] { id, content });

    /// <summary>The encrypted messages that it received and decrypted.</summary>
    public async Task<IReadOnlyList<string>> ReceivedEncryptedAsync() =>
        await AskAsync<string[]>("encrypted texts", BrowserTimeouts.Event, "() => tab.encryptedTexts()");

    public async Task<IReadOnlyList<ReceivedText>> ReceivedAsync() =>
        await AskAsync<ReceivedText[]>("texts", BrowserTimeouts.Event, "() => tab.state.messages");

    public Task ReceivesAsync(IReadOnlyCollection<string> contents) => UntilAsync<bool>(
        $"{contents.Count} texts, the last one '{contents.Last()}'",
        BrowserTimeouts.Event,
        "contents => state => { const heard = new Set(state.messages.map(message => message.content)); return contents.every(content => heard.has(content)); }",
        contents);

    public Task<string> SendBinaryAsync(string to, int size, int seed) => AskAsync<string>(
        $"send {size} bytes to {Short(to)}", BrowserTimeouts.Event, "([to, size, seed]) => tab.sendBinary(to, size, seed)",
        new object[] { to, size, seed });

    public Task<ReceivedBinary> BinaryAsync(string from, int size) => UntilAsync<ReceivedBinary>(
        $"{size} bytes from {Short(from)}",
        BrowserTimeouts.Event,
        "([from, size]) => state => state.binaries.find(binary => binary.from === from && binary.size === size)",
        new object[] { from, size });

    public Task<string> SendStreamAsync(string to, int size, int seed) => AskAsync<string>(
        $"stream {size} bytes to {Short(to)}", BrowserTimeouts.Stream, "([to, size, seed]) => tab.sendStream(to, size, seed)",
        new object[] { to, size, seed });

    public Task<ReceivedStream> StreamAsync(string from) => UntilAsync<ReceivedStream>(
        $"stream from {Short(from)}", BrowserTimeouts.Stream, "from => state => state.streams.find(stream => stream.from === from)", from);

    public Task WriteRecordAsync(string key, string value) => AskAsync<bool>(
        $"write of record '{key}'", BrowserTimeouts.Event, "([key, value]) => tab.put(key, value)", new[] { key, value });

    /// <summary>Reads a record from the neighbours, ignoring the tab's own copy.</summary>
    public Task<Dictionary<string, string>?> ReadRecordAsync(string key) =>
        AskAsync<Dictionary<string, string>?>($"read of record '{key}'", BrowserTimeouts.Event, "key => tab.get(key)", key);

    /// <summary>Pauses the tab's script until the result is disposed. The browser keeps receiving data on its links.</summary>
    public Task<IAsyncDisposable> FreezeAsync() => _page.FreezeAsync();

    /// <summary>Closes the tab. Its goodbye message lacks the network name, so no peer in a named network receives it.</summary>
    public Task KillAsync() => _page.CloseAsync();

    public async ValueTask DisposeAsync()
    {
        if (!_page.IsClosed)
            await _page.CloseAsync();
    }

    public override string ToString() => $"tab {Short(PeerId)} in {Network}";

    public async Task<string> DescribeAsync()
    {
        if (_page.IsClosed || _page.HasCrashed)
            return $"{this}: {(_page.HasCrashed ? "crashed" : "closed")}";
        try
        {
            return $"{this}: {await _page.EvaluateAsync("lines => JSON.stringify(tab.describe(lines), null, 1)", ConsoleLines).WaitAsync(Grace)}";
        }
        catch (Exception mute) when (mute is TimeoutException or BrowserException)
        {
            return $"{this}: does not answer ({mute.Message})";
        }
    }

    private static string Short(string peer) => peer.Length > 8 ? peer[..8] : peer;

    private Task<T> UntilAsync<T>(string what, TimeSpan within, string condition, object argument) => AskAsync<T>(
        what, within, $"([argument, ms]) => tab.until(({condition})(argument), ms)", new[] { argument, within.TotalMilliseconds });

    // Values are passed as JSON, so that they equal what a script would see.
    private async Task<T> AskAsync<T>(string what, TimeSpan within, string script, object? argument = null)
    {
        try
        {
            string json = await _page.EvaluateAsync($"async argument => JSON.stringify(await ({script})(argument)) ?? 'null'", argument).WaitAsync(within + Grace);
            return JsonSerializer.Deserialize<T>(json, JsonSerializerOptions.Web)!;
        }
        catch (Exception failure) when (failure is TimeoutException or BrowserException)
        {
            throw new TimeoutException($"{this}: no '{what}' within {within.TotalSeconds:0} s: {failure.Message}", failure);
        }
    }
}
