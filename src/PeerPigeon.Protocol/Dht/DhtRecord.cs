namespace PeerPigeon.Protocol;

/// <summary>An immutable DHT record: a value or a tombstone.</summary>
/// <remarks>
/// The JSON form is that of 1.1.3 with extra fields, which 1.1.3 ignores:
/// <code>
/// {"key":"work:doc","value":…,"networkName":"work","timestamp":MS,"publisher":PEER,"space":"public",
///  "version":1,"created":MS,"expires":MS,"sig":{"key":…,"value":…}}
/// </code>
/// A tombstone's value is <c>{"deleted":true,"deletedAt":MS,"deletedBy":PEER}</c> with the record's own timestamp and publisher,
/// which 1.1.3's storage reads as nothing, and which therefore survives 1.1.3 replicas too.
/// </remarks>
internal sealed partial class DhtRecord
{
    /// <summary>The maximum lifetime of a record and the exact lifetime of a tombstone, which therefore outlives all older records.</summary>
    /// <value>Milliseconds: 24 h, as 1.1.3 counts from <c>timestamp</c>.</value>
    public const long LifetimeMs = 86_400_000;

    /// <summary>Levels of <see cref="ProtocolLimits.MaxDepth"/> that frames and lists need around a record's value.</summary>
    public const int EnvelopeDepth = 4;

    /// <summary>The maximum size in bytes of a record's other fields and its enclosing frame.</summary>
    public const int EnvelopeBytes = 8192;

    private static readonly int MaxValueDepth = ProtocolLimits.Default.MaxDepth - EnvelopeDepth;

    // Computed lazily; a race only computes the same value twice.
    private byte[]? _hash;

    private DhtRecord(DhtKey key, RawJson value, PeerId publisher, long timestamp)
    {
        Key = key;
        Value = value;
        Publisher = publisher;
        Timestamp = timestamp;
    }

    /// <summary>The key.</summary>
    public DhtKey Key { get; }

    /// <summary>The key as text: <c>{network}:{name}</c>.</summary>
    public string StoredKey => Key.Stored;

    /// <summary>The network that it belongs to.</summary>
    public NetworkName Network => Key.Network;

    /// <summary>Whether only the key's owner may write it.</summary>
    public bool IsOwned => Key.IsOwned;

    /// <summary>The value; absent in a tombstone.</summary>
    public RawJson Value { get; }

    /// <summary>Whether the record is a tombstone.</summary>
    public bool IsTombstone => Value.IsAbsent;

    /// <summary>The writer's id, which is unverified until the signature is checked.</summary>
    public PeerId Publisher { get; }

    /// <summary>When it was written or renewed; see also <see cref="Written"/>.</summary>
    /// <value>Milliseconds since 1970 by the publisher's clock.</value>
    public long Timestamp { get; }

    /// <summary>When the value was first written. For a frozen key the earliest wins; for other keys it equals <see cref="Timestamp"/>.</summary>
    public long Created { get; private init; }

    /// <summary>
    /// The key's change count, from 1; always 1 for legacy records. In a renewal it encodes <see cref="Written"/>.
    /// </summary>
    public long Version { get; private init; }

    /// <summary>The expiry time.</summary>
    /// <value>Milliseconds since 1970; at most <see cref="LifetimeMs"/> after <see cref="Timestamp"/>.</value>
    public long Expires { get; private init; }

    /// <summary>The space label.</summary>
    public RecordSpace Space { get; private init; }

    /// <summary>The signature over <see cref="SignedBytes"/>, not yet verified; null if unsigned.</summary>
    public FrameSignature? Signature { get; private init; }

    /// <summary>Creates an unsigned record.</summary>
    /// <param name="key">The key. A record with a frozen key is labelled frozen.</param>
    /// <param name="value">Not absent, nested at most 28 deep.</param>
    /// <param name="publisher">The writer's id.</param>
    /// <param name="timestamp">Milliseconds since 1970.</param>
    /// <param name="version">From 1.</param>
    /// <param name="lifetime">Milliseconds, 1 to <see cref="LifetimeMs"/>.</param>
    /// <param name="space">The label of a key that is not frozen.</param>
    /// <param name="created">When the value was first written, if a frozen key is republished.</param>
    /// <exception cref="ArgumentException">An argument is out of range; the message names it.</exception>
    public static DhtRecord Create(
        DhtKey key,
        RawJson value,
        PeerId publisher,
        long timestamp,
        long version = 1,
        long lifetime = LifetimeMs,
        RecordSpace space = RecordSpace.None,
        long? created = null)
    {
        ArgumentNullException.ThrowIfNull(key);
        if (value.IsAbsent)
            throw new ArgumentException("a record needs a value; use JSON null, or delete the key", nameof(value));
        return Checked(new(key, value, publisher, timestamp)
        {
            Version = version,
            Created = created ?? timestamp,
            Expires = timestamp + lifetime,
            Space = key.IsFrozen ? RecordSpace.Frozen : space,
        });
    }

    /// <summary>Creates an unsigned tombstone.</summary>
    /// <exception cref="ArgumentException">The timestamp or the version is out of range.</exception>
    public static DhtRecord Tombstone(DhtKey key, PeerId publisher, long timestamp, long version = 1)
    {
        ArgumentNullException.ThrowIfNull(key);
        return Checked(new(key, value: default, publisher, timestamp)
        {
            Version = version,
            Created = timestamp,
            Expires = timestamp + LifetimeMs,
            Space = key.IsFrozen ? RecordSpace.Frozen : RecordSpace.None,
        });
    }

    /// <summary>The same record with a signature over <see cref="SignedBytes"/>, or without one.</summary>
    public DhtRecord With(FrameSignature? signature) => new(Key, Value, Publisher, Timestamp)
    {
        Version = Version, Created = Created, Expires = Expires, Space = Space, Signature = signature, _hash = _hash,
    };

    private static DhtRecord Checked(DhtRecord record)
    {
        Rejection rejection = record.Validate();
        return rejection.Reason == RejectReason.None ? record : throw new ArgumentException(rejection.Detail, nameof(record));
    }

    // Checks the invariants of every record, local or received.
    private Rejection Validate()
    {
        if (Timestamp is < 0 or > JsonNumber.MaxSafeInteger - LifetimeMs)
            return new(RejectReason.BadNumber, $"timestamp must be 0 to {JsonNumber.MaxSafeInteger - LifetimeMs}");
        if (Version is < 1 or > JsonNumber.MaxSafeInteger)
            return new(RejectReason.BadNumber, $"version must be 1 to {JsonNumber.MaxSafeInteger}");
        if (Expires <= Timestamp || Expires > Timestamp + LifetimeMs || (IsTombstone && Expires != Timestamp + LifetimeMs))
            return new(RejectReason.BadNumber, $"expires must be 1 to {LifetimeMs} ms after timestamp, and exactly {LifetimeMs} ms for a tombstone");
        bool mayBeOlder = Key.IsFrozen && !IsTombstone;
        if (Created < 0 || Created > Timestamp || (Created != Timestamp && !mayBeOlder))
            return new(RejectReason.BadNumber, "created must be the timestamp; only a frozen key's value may be older");
        if (IsOwned && Key.IsFrozen != (Space == RecordSpace.Frozen))
            return new(RejectReason.BadValue, "an owned key must have space frozen if and only if it begins with '!'");
        return IsTombstone || new JsonScanner(Value.Utf8.Span, MaxValueDepth).TryValue(depth: 0, out _)
            ? default
            : new(RejectReason.TooDeep, $"value is nested deeper than {MaxValueDepth}");
    }
}
