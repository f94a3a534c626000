namespace PeerPigeon.Interop.Tests.Firefox;

/// <summary>A theory that needs Firefox. Without Firefox it is skipped, and the reason explains how to install it.</summary>
internal sealed class FirefoxTheoryAttribute : TheoryAttribute
{
    public FirefoxTheoryAttribute() => Skip = BrowserSetup.MissingForFirefox;
}
