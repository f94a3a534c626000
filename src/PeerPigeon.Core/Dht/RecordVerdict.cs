namespace PeerPigeon.Core;

/// <summary>The result of offering a record to a store. Each reason for rejection has its own counter.</summary>
internal enum RecordVerdict
{
    /// <summary>The record is stored and replaces the previous one.</summary>
    Accept,

    /// <summary>The record is already stored, possibly with a better proof.</summary>
    Same,

    /// <summary>A newer record is stored.</summary>
    Older,

    /// <summary>The key was deleted later than this was written.</summary>
    Tombstoned,

    /// <summary>The key is frozen and already has a different value.</summary>
    Frozen,

    /// <summary>The signature is invalid.</summary>
    Forged,

    /// <summary>The key has an owner, and the record is not signed by that owner.</summary>
    NotOwner,

    /// <summary>The record belongs to another network.</summary>
    ForeignNetwork,

    /// <summary>The timestamp is further ahead of the local clock than the allowed skew.</summary>
    TooFarAhead,

    /// <summary>The record has expired.</summary>
    Expired,

    /// <summary>The value is too large.</summary>
    TooLarge,

    /// <summary>The store has no room for it.</summary>
    Full,
}

/// <summary>Extension methods that classify a <see cref="RecordVerdict"/> for the reply to the record's sender.</summary>
internal static class RecordVerdicts
{
    /// <summary>Whether the record is held here now, so that it may be acknowledged once it is durable.</summary>
    public static bool IsHeld(this RecordVerdict verdict) => verdict is RecordVerdict.Accept or RecordVerdict.Same;

    /// <summary>Whether the store holds a superseding record, which the sender should receive.</summary>
    public static bool IsBeaten(this RecordVerdict verdict) => verdict is RecordVerdict.Older or RecordVerdict.Tombstoned or RecordVerdict.Frozen;
}
