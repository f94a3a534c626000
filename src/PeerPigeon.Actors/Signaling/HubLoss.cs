namespace PeerPigeon.Actors.Signaling;

/// <summary>Why a peer has no hub.</summary>
internal enum HubLoss
{
    Unreachable,

    /// <summary>Another process uses this peer's id.</summary>
    IdInUse,

    /// <summary>The address is this peer's own hub for newcomers.</summary>
    OwnAddress,

    /// <summary>The token is wrong or missing.</summary>
    TokenRefused,

    /// <summary>The hub runs an earlier release.</summary>
    Outdated,
}
