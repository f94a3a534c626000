using Microsoft.Playwright;

namespace PeerPigeon.Interop.Tests.Browser;

/// <summary>Debian's Chromium in headless mode, shared by the tests of one class.</summary>
public sealed class ChromiumBrowser : ITabBrowser, IAsyncLifetime
{
    private static readonly string[] Flags =
    [
        "--no-sandbox", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update",
        "--disable-sync",
        "--allow-loopback-in-peer-connection",
        // Even without a window, each context would start renderer processes for the popups of the address bar.
        "--disable-features=WebRtcHideLocalIpsWithMdns,WebUIOmniboxPopup,WebUIOmniboxAimPopup",
        "--use-fake-ui-for-media-stream", "--use-fake-device-for-media-stream",
        "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",      // 1.1.3 uses a public STUN server, so block name resolution
    ];

    private IPlaywright? _playwright;
    private IBrowser? _chromium;
    private IBrowserContext? _context;
    private TabPage? _page;

    public async Task InitializeAsync()
    {
        if (BrowserSetup.Missing is not null)
            return;      // every test is skipped
        await NpmPackage.InstallAsync();
        _page = await TabPage.StartAsync();
        _playwright = await Playwright.CreateAsync();
        _chromium = await _playwright.Chromium.LaunchAsync(new()
        {
            ExecutablePath = BrowserSetup.Chromium ?? throw new InvalidOperationException(BrowserSetup.NoChromium),
            Args = Flags,
        });
        _context = await _chromium.NewContextAsync();

        // Where there is no interface but loopback, Chromium offers a candidate only to pages that may use the camera and the microphone.
        await _context.GrantPermissionsAsync(["camera", "microphone"]);
    }

    public async Task DisposeAsync()
    {
        if (_chromium is not null)
            await _chromium.CloseAsync();
        _playwright?.Dispose();
        if (_page is not null)
            await _page.DisposeAsync();
    }

    async Task<IBrowserPage> ITabBrowser.OpenPageAsync()
    {
        IPage page = await _context!.NewPageAsync();
        ChromiumPage opened = new(page);
        await page.GotoAsync(_page!.Address);
        return opened;
    }
}
