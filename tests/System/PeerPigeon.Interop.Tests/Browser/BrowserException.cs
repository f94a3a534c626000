namespace PeerPigeon.Interop.Tests.Browser;

/// <summary>A browser command failed, or a script in a page threw.</summary>
internal sealed class BrowserException(string message, Exception? inner = null) : Exception(message, inner);
