using System.Runtime.InteropServices;

namespace PeerPigeon.Protocol;

/// <summary>What a record's signature proves, from least to most.</summary>
#pragma warning disable CA1720 // "unsigned" is the right word for a record without a signature
public enum ProofLevel
{
    /// <summary>The signature is invalid for this record and the attached key.</summary>
    Forged,

    /// <summary>There is no signature: the record is from a legacy peer, or lost its signature at one.</summary>
    Unsigned,

    /// <summary>The signature is valid, but the publisher's id is not derived from the key, because it was set explicitly.</summary>
    Unproven,

    /// <summary>Signed by the key from which the publisher's id is derived.</summary>
    Verified,
}

/// <summary>The result of verifying a record's signature. The verification itself is done outside this project.</summary>
/// <param name="Level">What is proven.</param>
/// <param name="Signer">The id that the signing key proves; null unless the signature holds.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct RecordProof(ProofLevel Level, PeerId? Signer)
{
    /// <summary>No signature.</summary>
    public static RecordProof Unsigned => new(ProofLevel.Unsigned, Signer: null);

    /// <summary>An invalid signature.</summary>
    public static RecordProof Forged => new(ProofLevel.Forged, Signer: null);
}
