using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>The validation and write-permission rules for a network's DHT records. Deterministic, so all peers reach the same verdict.</summary>
/// <param name="Network">The network whose records these are.</param>
internal sealed record RecordRules(NetworkName Network)
{
    /// <summary>The maximum size of a value, in bytes.</summary>
    /// <value>Bytes of JSON text, default 64 KiB. Members of a network should agree, because those with a lower limit refuse larger records.</value>
    public int MaxValueBytes { get; init; } = 65_536;

    /// <summary>How far a timestamp may be ahead of our clock.</summary>
    /// <value>Default 5 min. A larger value lets a wrong clock block a key for longer.</value>
    public TimeSpan MaxAhead { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Validates <paramref name="incoming"/> and compares it with the stored record, <paramref name="held"/>.</summary>
    public RecordVerdict Judge(ProvenRecord incoming, ProvenRecord? held, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(incoming);
        DhtRecord record = incoming.Record;
        long clock = now.ToUnixTimeMilliseconds();
        if (record.Network != Network)
            return RecordVerdict.ForeignNetwork;
        if (record.Value.Utf8.Length > MaxValueBytes)
            return RecordVerdict.TooLarge;
        if (incoming.Proof.Level == ProofLevel.Forged)
            return RecordVerdict.Forged;
        if (record.Key.Owner is { } owner && incoming.Proof.Signer?.SameBytes(owner) != true)
            return RecordVerdict.NotOwner;
        if (record.Timestamp > clock + (long)MaxAhead.TotalMilliseconds)
            return RecordVerdict.TooFarAhead;
        if (record.Expires <= clock)
            return RecordVerdict.Expired;
        return held is null || held.Record.Expires <= clock ? RecordVerdict.Accept : CompareWithStored(incoming, held);
    }

    private static RecordVerdict CompareWithStored(ProvenRecord incoming, ProvenRecord held)
    {
        int order = RecordOrder.Compare(incoming, held);
        if (order > 0)
            return RecordVerdict.Accept;
        if (order == 0 || incoming.Record.Fingerprint == held.Record.Fingerprint)
            return RecordVerdict.Same;
        if (held.Record.IsTombstone)
            return RecordVerdict.Tombstoned;
        return held.Record.Key.IsFrozen && !CanonicalJson.AreEqual(held.Record.Value, incoming.Record.Value)
            ? RecordVerdict.Frozen
            : RecordVerdict.Older;
    }
}
