namespace PeerPigeon.Protocol;

/// <summary>The close reasons that a hub sends when it ends a connection because of its peer id.</summary>
internal static class CloseReasons
{
    /// <summary>Another live connection has the id. The text is the same as in 1.1.3's hub.</summary>
    public const string AlreadyConnected = "Peer already connected";

    /// <summary>A member's hub for newcomers refuses that member itself, which may have its own address among its hubs.</summary>
    public const string OwnAddress = "this is the peer's own address; name that of another member, or of a hub";

    /// <summary>A later connection has shown the id's key, or this one seemed to be dead.</summary>
    public const string Replaced = "Replaced by a newer connection";
}
