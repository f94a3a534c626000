using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>Makes and checks the signatures of documents. Each costs a curve operation.</summary>
internal static class DocumentSignatures
{
    // The causality's signature covers the whole entry, and is the only one that is verified. The format still needs a value beside the key.
    private const string NoSignature = "AA";

    /// <summary>The entry with this key's signature.</summary>
    public static DocumentEntry Sign(this IPeerKey key, DocumentEntry entry)
    {
        ArgumentNullException.ThrowIfNull(key);
        ArgumentNullException.ThrowIfNull(entry);
        if (entry.Causality is not { } causality)
            return entry.With(ContentSignatures.Make(key, entry.SignedBytes()));
        DocumentEntry keyed = entry.With(new FrameSignature(key.PublicKey, NoSignature));
        return keyed.With(keyed.Signature, causality with { Signature = ContentSignatures.Make(key, keyed.CausalSignedBytes()).Value });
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
