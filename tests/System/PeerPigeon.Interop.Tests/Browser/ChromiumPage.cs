using Microsoft.Playwright;
using PeerPigeon.Interop.Tests.Members;

namespace PeerPigeon.Interop.Tests.Browser;

/// <summary>A page in Chromium, driven by Playwright.</summary>
internal sealed class ChromiumPage : IBrowserPage
{
    private readonly IPage _page;

    public ChromiumPage(IPage page)
    {
        _page = page;
        _page.Crash += (_, _) => HasCrashed = true;
    }

    public bool IsClosed => _page.IsClosed;

    public bool HasCrashed { get; private set; }

    public async Task<string> EvaluateAsync(string function, object? argument)
    {
        try
        {
            return await _page.EvaluateAsync<string>(function, argument);
        }
        catch (PlaywrightException failure)
        {
            throw new BrowserException(failure.Message, failure);
        }
    }

    public async Task<IAsyncDisposable> FreezeAsync()
    {
        ICDPSession debugger = await _page.Context.NewCDPSessionAsync(_page);
        TaskCompletionSource stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
        debugger.Event("Debugger.paused").OnEvent += (_, _) => stopped.TrySetResult();
        await debugger.SendAsync("Debugger.enable");
        await debugger.SendAsync("Debugger.pause");
        await stopped.Task.WaitAsync(BrowserTimeouts.Event);
        return new Frozen(debugger);
    }

    public Task CloseAsync() => _page.CloseAsync();

    private sealed class Frozen(ICDPSession debugger) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync()
        {
            await debugger.SendAsync("Debugger.disable");
            await debugger.DetachAsync();
        }
    }
}
