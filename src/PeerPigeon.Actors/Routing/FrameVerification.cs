using System.Buffers;
using System.Buffers.Text;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>Verifies that a gossip frame was signed by its origin.</summary>
internal static class FrameVerification
{
    private const int SignatureBytes = 64;

    /// <summary>Whether the frame is signed by the key from which its origin's id is derived. Costs an elliptic-curve operation.</summary>
    public static bool IsVerified(this ISignatureVerifier verifier, GossipFrame frame)
    {
        ArgumentNullException.ThrowIfNull(verifier);
        ArgumentNullException.ThrowIfNull(frame);
        return frame.Signature is { } signature && frame.HasCommittedNumbers && IsBy(verifier, frame, signature);
    }

    /// <summary>Determines the frame's signature status. Costs an elliptic-curve operation if the frame is signed.</summary>
    /// <remarks>
    /// A legacy peer breaks the signature of content that has no canonical form, and an older peer rounds numbers when it forwards them.
    /// Such frames count as unsigned, not as forged.
    /// </remarks>
    public static FrameStanding Judge(this ISignatureVerifier verifier, GossipFrame frame)
    {
        ArgumentNullException.ThrowIfNull(verifier);
        ArgumentNullException.ThrowIfNull(frame);
        if (frame.Signature is not { } signature || !frame.HasCommittedNumbers)
            return FrameStanding.NotSigned;
        return IsBy(verifier, frame, signature) ? FrameStanding.Verified
            : frame.HasCanonicalForm ? FrameStanding.Forged
            : FrameStanding.NotSigned;
    }

    private static bool IsBy(ISignatureVerifier verifier, GossipFrame frame, FrameSignature signature)
    {
        bool isAuthorsKey = verifier.TryGetId(signature.Key, out PeerId signer) && signer.SameBytes(frame.From);
        if (!isAuthorsKey || !TryDecode(signature.Value, out byte[] value))
            return false;

        if (signature.Place is not { } place)
            return verifier.VerifyFrame(frame, signature.Key, value);

        return place.TryGetSignedBytes(frame, out byte[]? signed) && verifier.VerifyShared(signature.Key, signed, value);
    }

    private static bool TryDecode(string base64Url, out byte[] bytes)
    {
        bytes = new byte[SignatureBytes];
        return Base64Url.DecodeFromChars(base64Url, bytes, out _, out int written) == OperationStatus.Done && written == bytes.Length;
    }
}
