using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>Makes and checks the signatures of records. Each costs a curve operation.</summary>
internal static class RecordSignatures
{
    /// <summary>The record with this key's signature.</summary>
    public static DhtRecord Sign(this IPeerKey key, DhtRecord record)
    {
        ArgumentNullException.ThrowIfNull(key);
        ArgumentNullException.ThrowIfNull(record);
        return record.With(ContentSignatures.Make(key, record.SignedBytes()));
    }

    /// <summary>Verifies the record's signature and returns what it proves. Costs nothing for an unsigned record.</summary>
    public static RecordProof Prove(this ISignatureVerifier verifier, DhtRecord record)
    {
        ArgumentNullException.ThrowIfNull(verifier);
        ArgumentNullException.ThrowIfNull(record);
        return ContentSignatures.Prove(verifier, record.Signature, record.SignedBytes, record.Publisher);
    }
}
