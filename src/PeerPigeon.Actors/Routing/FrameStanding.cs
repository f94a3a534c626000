namespace PeerPigeon.Actors;

/// <summary>The verification status of a frame's signature.</summary>
internal enum FrameStanding
{
    /// <summary>The frame has a signature that has not been verified yet.</summary>
    Unchecked,

    /// <summary>The frame has no native signature, like every 1.1.3 frame, or has one that a legacy peer may have broken by forwarding it.</summary>
    NotSigned,

    /// <summary>The signature is valid and belongs to the frame's origin.</summary>
    Verified,

    /// <summary>The signature is invalid. The frame is neither delivered nor forwarded.</summary>
    Forged,
}
