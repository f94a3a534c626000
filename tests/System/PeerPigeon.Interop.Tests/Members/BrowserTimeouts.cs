namespace PeerPigeon.Interop.Tests.Members;

/// <summary>Timeouts for tests with browsers: five times the duration on two busy cores.</summary>
internal static class BrowserTimeouts
{
    /// <summary>Loading the page, making keys, the hub's welcome: a second or two.</summary>
    public static readonly TimeSpan Start = TimeSpan.FromSeconds(30);

    /// <summary>Discovering peers and linking. 1.1.3 retries every four seconds, with a timeout of ten seconds per attempt.</summary>
    public static readonly TimeSpan Mesh = TimeSpan.FromSeconds(90);

    /// <summary>
    /// Linking between two tabs, or on the legacy hub. With the candidate pool that 1.1.3 requests, Chromium sometimes gathers no candidates for an
    /// answer. The tab is not notified, so it times out after 90 s, and the next offer comes up to 30 s later.
    /// </summary>
    public static readonly TimeSpan LegacyMesh = TimeSpan.FromMinutes(4);

    /// <summary>Until the links of ten members stop changing.</summary>
    public static readonly TimeSpan Settling = TimeSpan.FromMinutes(3);

    /// <summary>A few hops, or one message of any size.</summary>
    public static readonly TimeSpan Event = TimeSpan.FromSeconds(20);

    /// <summary>Twenty megabytes, at two or more a second.</summary>
    public static readonly TimeSpan Stream = TimeSpan.FromSeconds(60);

    /// <summary>Detecting a peer that failed silently. 1.1.3 waits five seconds for ICE, and up to twelve more.</summary>
    public static readonly TimeSpan Loss = TimeSpan.FromSeconds(60);
}
