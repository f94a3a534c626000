using System.Text.Json;
using PeerPigeon.Interop.Tests.Browser;
using PeerPigeon.Interop.Tests.Members;

namespace PeerPigeon.Interop.Tests.Firefox;

/// <summary>A page in Firefox: one browsing context of a WebDriver BiDi session.</summary>
internal sealed class FirefoxPage(BidiConnection bidi, string context) : IBrowserPage
{
    public bool IsClosed { get; private set; }

    public bool HasCrashed => !bidi.IsOpen;

    public static async Task<FirefoxPage> OpenAsync(BidiConnection bidi, string url)
    {
        JsonElement created = await bidi.SendAsync("browsingContext.create", new { type = "tab" });
        string context = created.GetProperty("context").GetString()!;
        await bidi.SendAsync("browsingContext.navigate", new { context, url, wait = "complete" });
        return new(bidi, context);
    }

    public async Task<string> EvaluateAsync(string function, object? argument)
    {
        JsonElement evaluated = await bidi.SendAsync(
            "script.evaluate", new { expression = $"({function})({JsonSerializer.Serialize(argument)})", target = new { context }, awaitPromise = true });
        return evaluated.TryGetProperty("exceptionDetails", out JsonElement exception)
            ? throw new BrowserException(exception.GetProperty("text").GetString()!)
            : evaluated.GetProperty("result").GetProperty("value").GetString()!;
    }

    public Task<IAsyncDisposable> FreezeAsync() => throw new NotSupportedException("WebDriver BiDi has no command that pauses scripts");

    public async Task CloseAsync()
    {
        IsClosed = true;
        if (bidi.IsOpen)
            await bidi.SendAsync("browsingContext.close", new { context }).WaitAsync(BrowserTimeouts.Event);
    }
}
