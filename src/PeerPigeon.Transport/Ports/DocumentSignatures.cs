using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>Makes and checks the signatures of documents. Each costs a curve operation.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class DocumentSignatures
{
    /// <summary>The entry with this key's signature.</summary>
    public static DocumentEntry Sign(this IPeerKey key, DocumentEntry entry)
    {
        ArgumentNullException.ThrowIfNull(key);
        ArgumentNullException.ThrowIfNull(entry);
        // Two signatures: version 0.2.0 checks the first, and does not keep what the second covers.
        DocumentEntry signed = entry.With(ContentSignatures.Make(key, entry.SignedBytes()));
        return signed.Causality is { } causality
            ? signed.With(signed.Signature, causality with { Signature = ContentSignatures.Make(key, signed.CausalSignedBytes()).Value })
            : signed;
    }

    /// <summary>Verifies the entry's signature and returns what it proves. Costs nothing for an unsigned entry.</summary>
    public static RecordProof Prove(this ISignatureVerifier verifier, DocumentEntry entry)
    {
        ArgumentNullException.ThrowIfNull(verifier);
        ArgumentNullException.ThrowIfNull(entry);
        return entry is { Causality: { } causality, Signature: { } first }
            ? ContentSignatures.Prove(verifier, new(first.Key, causality.Signature ?? ""), entry.CausalSignedBytes, entry.Writer)
            : ContentSignatures.Prove(verifier, entry.Signature, entry.SignedBytes, entry.Writer);
    }
}
