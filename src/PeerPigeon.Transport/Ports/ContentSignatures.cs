using System.Buffers;
using System.Buffers.Text;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>Signing and verification shared by records and documents.</summary>
internal static class ContentSignatures
{
    private const int SignatureBytes = 64;

    /// <summary>This key's signature of some bytes.</summary>
    public static FrameSignature Make(IPeerKey key, byte[] signed) => new(key.PublicKey, Base64Url.EncodeToString(key.Sign(signed)));

    /// <summary>Verifies a signature and returns what it proves about the writer. Costs nothing for unsigned content.</summary>
    /// <param name="signature">The signature; null: there is none.</param>
    /// <param name="signed">What it covers.</param>
    public static RecordProof Prove(ISignatureVerifier verifier, FrameSignature? signature, Func<byte[]> signed, PeerId writer)
    {
        if (signature is null)
            return RecordProof.Unsigned;
        Span<byte> value = stackalloc byte[SignatureBytes];
        if (!verifier.TryGetId(signature.Key, out PeerId signer)
            || Base64Url.DecodeFromChars(signature.Value, value, out _, out int written) != OperationStatus.Done || written != SignatureBytes
            || !verifier.Verify(signature.Key, signed(), value))
            return RecordProof.Forged;
        return new(signer.SameBytes(writer) ? ProofLevel.Verified : ProofLevel.Unproven, signer);
    }
}
