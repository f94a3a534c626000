namespace PeerPigeon.Core;

/// <summary>The phase of a peer's fallback from its home network to the global network.</summary>
public enum FallbackPhase
{
    /// <summary>In the home network, which has enough peers.</summary>
    Home,

    /// <summary>In the home network, which has too few peers.</summary>
    Thin,

    /// <summary>In the global network, or switching to it.</summary>
    Fallback,

    /// <summary>Still in the global network, but the home network has enough peers again.</summary>
    Returning,
}
