using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Routing;

/// <summary>Verifies the signature of a received frame lazily, at most once, and caches the result.</summary>
internal sealed class SignatureCheck(GossipFrame frame, ISignatureVerifier verifier)
{
    /// <summary>The signature status so far. It is passed to other actors with the frame.</summary>
    public FrameStanding Status { get; private set; } = frame.IsSigned ? FrameStanding.Unchecked : FrameStanding.NotSigned;

    /// <summary>Whether the signature is valid. Costs an elliptic-curve operation unless the result is cached.</summary>
    public bool IsVerified => Verify() == FrameStanding.Verified;

    /// <summary>Whether the signature was accepted without verification, by <see cref="Trust"/>.</summary>
    public bool IsTrusted { get; private set; }

    /// <summary>Accepts the signature without verification, because the frame came from its origin over a sealed link.</summary>
    public void Trust()
    {
        if (Status == FrameStanding.Unchecked)
        {
            Status = FrameStanding.Verified;
            IsTrusted = true;
        }
    }

    /// <summary>Checks the signature, unless that was done before.</summary>
    public FrameStanding Verify() => Status == FrameStanding.Unchecked ? Status = verifier.Judge(frame) : Status;
}
