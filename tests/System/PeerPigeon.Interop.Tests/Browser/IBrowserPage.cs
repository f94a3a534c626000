namespace PeerPigeon.Interop.Tests.Browser;

/// <summary>A loaded page, independent of the protocol that automates its browser.</summary>
internal interface IBrowserPage
{
    bool IsClosed { get; }

    bool HasCrashed { get; }

    /// <summary>Calls a JavaScript function in the page and awaits the string that it returns.</summary>
    /// <exception cref="BrowserException">The function threw, or the page is no longer available.</exception>
    Task<string> EvaluateAsync(string function, object? argument);

    /// <summary>Pauses the page's scripts until the result is disposed.</summary>
    Task<IAsyncDisposable> FreezeAsync();

    Task CloseAsync();
}
