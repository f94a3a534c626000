using Microsoft.Playwright;

namespace PeerPigeon.Dashboard.Tests.Host;

/// <summary>Debian's Chromium in headless mode, shared by all tests of this project.</summary>
public sealed class Chromium : IAsyncLifetime
{
    private static readonly string[] Flags =
    [
        "--no-sandbox", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update",
        "--disable-sync",
        "--allow-loopback-in-peer-connection",
        // Even without a window, each context would start renderer processes for the popups of the address bar.
        "--disable-features=WebRtcHideLocalIpsWithMdns,WebUIOmniboxPopup,WebUIOmniboxAimPopup",
        "--use-fake-ui-for-media-stream", "--use-fake-device-for-media-stream",
        "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
    ];

    private IPlaywright? _playwright;
    private IBrowser? _browser;

    public async Task InitializeAsync()
    {
        if (BrowserSetup.Missing is not null)
            return;      // every test in a browser is skipped
        // Assertions ignore the page's timeout, and their default of five seconds is too short on a busy machine.
        Assertions.SetDefaultExpectTimeout(BrowserPage.PageTimeout);
        await NpmPackage.InstallAsync();
        _playwright = await Playwright.CreateAsync();
        _browser = await _playwright.Chromium.LaunchAsync(new()
        {
            ExecutablePath = BrowserSetup.Chromium ?? throw new InvalidOperationException(BrowserSetup.NoChromium),
            Args = Flags,
        });
    }

    public async Task DisposeAsync()
    {
        if (_browser is not null)
            await _browser.CloseAsync();
        _playwright?.Dispose();
    }

    /// <summary>Opens a dashboard page and waits until it is interactive.</summary>
    /// <param name="url">The address of the page.</param>
    /// <param name="width">The window width in pixels.</param>
    /// <param name="dark">Whether to use the dark theme.</param>
    internal async Task<BrowserPage> OpenAsync(string url, int width = 1280, bool dark = false)
    {
        IBrowserContext context = await _browser!.NewContextAsync(new()
        {
            ViewportSize = new() { Width = width, Height = width < 500 ? 844 : 860 },
            ColorScheme = dark ? ColorScheme.Dark : ColorScheme.Light,
            IgnoreHTTPSErrors = true,
            Permissions = ["clipboard-read", "clipboard-write", "camera", "microphone"],
        });
        BrowserPage look = new(context, await context.NewPageAsync());
        await look.Page.GotoAsync(url);
        return look;
    }
}

/// <summary>All browser tests share one browser and run in sequence, because two cores cannot run several in time.</summary>
[CollectionDefinition(Name)]
public sealed class InBrowser : ICollectionFixture<Chromium>
{
    public const string Name = "in a browser";
}
