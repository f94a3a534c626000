namespace PeerPigeon.Interop.Tests.Browser;

/// <summary>A browser that runs PeerPigeon 1.1.3 in its tabs.</summary>
internal interface ITabBrowser
{
    /// <summary>Opens a new tab and loads <see cref="TabPage"/> in it.</summary>
    Task<IBrowserPage> OpenPageAsync();
}
