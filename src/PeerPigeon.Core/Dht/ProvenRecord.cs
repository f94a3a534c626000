using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>A DHT record with the result of its signature check.</summary>
/// <param name="Record">The record.</param>
/// <param name="Proof">What its signature proves.</param>
internal sealed record ProvenRecord(DhtRecord Record, RecordProof Proof)
{
    /// <summary>A fingerprint of the content and proof level, so that two stores can detect that one of them lacks the signature.</summary>
    public UInt128 Mark => unchecked(Record.Fingerprint * (((UInt128)(uint)Proof.Level << 1) | UInt128.One));

    /// <summary>Whether it was read from a disk, which may have damaged it, and its signature has not been checked since.</summary>
    internal bool NeedsCheck { get; set; }

    /// <summary>Compares the record and its proof, wherever they were read from.</summary>
    public bool Equals(ProvenRecord? other) => other is not null && Record.Equals(other.Record) && Proof.Equals(other.Proof);

    /// <inheritdoc />
    public override int GetHashCode() => Record.GetHashCode() ^ Proof.GetHashCode();
}
