using System.Collections.Concurrent;
using Microsoft.Playwright;

namespace PeerPigeon.Dashboard.Tests.Host;

/// <summary>An open browser page and its console messages.</summary>
internal sealed class BrowserPage : IAsyncDisposable
{
    /// <summary>The timeout for page operations that a test does not measure.</summary>
    public const float PageTimeout = 30_000;

    private readonly IBrowserContext _context;
    private readonly ConcurrentQueue<string> _errors = new();

    public BrowserPage(IBrowserContext context, IPage page)
    {
        (_context, Page) = (context, page);
        page.SetDefaultTimeout(PageTimeout);
        page.Console += (_, message) =>
        {
            if (message.Type is "error" or "warning")
                _errors.Enqueue(message.Text);
        };
        page.PageError += (_, error) => _errors.Enqueue(error);
    }

    public IPage Page { get; }

    /// <summary>Errors and warnings of the console.</summary>
    public IReadOnlyCollection<string> Errors => _errors;

    public ILocator Dialog => Page.GetByRole(AriaRole.Dialog);

    public ILocator Test(string id) => Page.GetByTestId(id);

    public ILocator Button(string name) => Page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    public ILocator Tab(string name) => Page.GetByRole(AriaRole.Tab, new() { Name = name, Exact = true });

    /// <summary>Uses a control: by mouse on a wide window, by keyboard on a narrow one.</summary>
    public async Task UseAsync(ILocator control, string key = "Enter")
    {
        if (Page.ViewportSize is { Width: > 500 })
        {
            await control.ClickAsync();
            return;
        }

        await Assertions.Expect(control).ToBeEnabledAsync(new() { Timeout = PageTimeout });
        await control.FocusAsync();
        await Page.Keyboard.PressAsync(key);
    }

    /// <summary>Double-clicks as a person does: the second click comes late enough to hit what the first has put there.</summary>
    public async Task DoubleClickAsync(ILocator control)
    {
        await control.ClickAsync();
        await Task.Delay(250);
        await Page.Mouse.DownAsync(new() { ClickCount = 2 });
        await Page.Mouse.UpAsync(new() { ClickCount = 2 });
    }

    public async Task<BrowserPage> LogInAsync(string token)
    {
        await Page.GetByLabel("Token").FillAsync(token);
        _errors.Clear();      // the status of the login page
        await Button("Open").ClickAsync();
        return await AliveAsync();
    }

    /// <summary>Waits until an element contains this text.</summary>
    public static Task ContainsTextAsync(ILocator element, string text, float within = PageTimeout) =>
        Assertions.Expect(element).ToContainTextAsync(text, new() { Timeout = within });

    /// <summary>Waits until the page is interactive, not only rendered.</summary>
    public async Task<BrowserPage> AliveAsync()
    {
        await Page.WaitForFunctionAsync("() => window.Blazor?._internal !== undefined && document.querySelector('main') !== null");
        await Assertions.Expect(Page.Locator("#panel[data-live]")).ToBeAttachedAsync(new() { Timeout = PageTimeout });
        return this;
    }

    public Task SetOfflineAsync(bool isOffline) => _context.SetOfflineAsync(isOffline);

    /// <summary>Keeps a picture of the page, if <c>PIGEON_SCREENSHOTS</c> names a directory.</summary>
    public async Task SaveScreenshotAsync(string name)
    {
        if (Environment.GetEnvironmentVariable("PIGEON_SCREENSHOTS") is { } directory)
            await Page.ScreenshotAsync(new PageScreenshotOptions { Path = Path.Combine(directory, $"{name}.png") });
    }

    public async ValueTask DisposeAsync() => await _context.DisposeAsync();
}
