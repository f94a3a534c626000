using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.Protocol;

internal sealed partial class DhtRecord
{
    // The list of numbers is left out where the record would no longer fit into a frame.
    private const int MaxListedBytes = 192 * 1024;

    private static readonly JsonFieldNames Names =
        new("key", "value", "networkName", "timestamp", "publisher", "space", "version", "created", "expires", "sig", "numbers");

    private static readonly JsonFieldNames TombstoneNames = new("deleted", "deletedAt", "deletedBy");

    /// <summary>The JSON form; 1.1.3 understands it as <c>data</c> of its messages.</summary>
    public RawJson Encode()
    {
        var output = new JsonOutput(Value.Utf8.Length + 1024);
        Write(ref output, withOriginalKey: false);
        return new(output.ToArray());
    }

    /// <summary>Parses a native or legacy record. The signature is not verified.</summary>
    /// <remarks>
    /// <c>version</c>, <c>created</c> and <c>expires</c> default to 1, the timestamp, and 24 h after it. In an unsigned record, a space other than
    /// 1.1.3's three is ignored. The value is copied, so no reference to <paramref name="json"/> is kept.
    /// </remarks>
    public static bool TryRead(RawJson json, [NotNullWhen(true)] out DhtRecord? record, out Rejection rejection)
    {
        record = null;
        if (json.Kind != RawJsonKind.Object)
        {
            rejection = new(RejectReason.WrongType, $"a record is a JSON {json.Kind}, not an object");
            return false;
        }

        var fields = new JsonFieldReader(json, Names, stackalloc JsonSlice[Names.Count]);
        DhtKey? key = ReadKey(ref fields, "key");
        if (fields.OptionalNetwork("networkName") is { } network && key is not null && network != key.Network)
            fields.Refuse(RejectReason.BadNetworkName, "networkName does not match the key's network");
        RawJson value = ExactNumbers.Restore(fields.Raw("value"), fields.Raw("numbers"));
        if (value.IsAbsent)
            fields.Refuse(RejectReason.MissingMember, "value is missing");
        long timestamp = fields.Integer("timestamp", 0, JsonNumber.MaxSafeInteger - LifetimeMs);
        PeerId publisher = fields.Peer("publisher");
        FrameSignature? signature = FrameSignature.Read(fields.Raw("sig"));
        RecordSpace space = ReadSpace(ref fields, signature is not null);
        long version = fields.OptionalInteger("version", 1) ?? 1;
        long created = fields.OptionalInteger("created", 0) ?? timestamp;
        long expires = fields.OptionalInteger("expires", 0) ?? timestamp + LifetimeMs;
        if (!fields.Done(out rejection))
            return false;
        bool deleted = IsDeletion(value, publisher, timestamp);
        var read = new DhtRecord(key!, deleted ? default : new(value.Utf8.ToArray()), publisher, timestamp)
        {
            Version = version, Created = created, Expires = expires, Space = space, Signature = signature,
        };
        rejection = read.Validate();
        if (rejection.Reason == RejectReason.None)
            record = read;
        return record is not null;
    }

    /// <summary>Reads a stored key.</summary>
    internal static DhtKey? ReadKey(ref JsonFieldReader fields, string fieldName)
    {
        string text = fields.NonEmptyText(fieldName, NetworkName.MaxLength + 1 + DhtKey.MaxNameLength);
        if (!DhtKey.TryParse(text, out DhtKey? key, out string? error))
            fields.Refuse(RejectReason.BadValue, error);
        return key;
    }

    internal void Write(ref JsonOutput output, bool withOriginalKey)
    {
        output.Open('{');
        output.Text("key"u8, StoredKey);
        if (withOriginalKey)
            output.Text("originalKey"u8, Key.Name);
        output.Name("value"u8);
        if (IsTombstone)
            WriteDeletion(ref output);
        else
            output.Raw(Value.Utf8.Span);
        output.Text("networkName"u8, Network.WireName);
        output.Integer("timestamp"u8, Timestamp);
        output.Peer("publisher"u8, Publisher);
        output.Text("space"u8, RecordSpaces.NameOf(Space));
        output.Integer("version"u8, Version);
        if (Created != Timestamp)
            output.Integer("created"u8, Created);
        output.Integer("expires"u8, Expires);
        if (ExactNumbers.List(Value) is { } numbers && Value.Utf8.Length + numbers.Length <= MaxListedBytes)
            output.Text("numbers"u8, numbers);
        Signature?.Write(ref output);
        output.Close('}');
    }

    private void WriteDeletion(ref JsonOutput output)
    {
        output.Open('{');
        output.Boolean("deleted"u8, true);
        output.Integer("deletedAt"u8, Timestamp);
        output.Peer("deletedBy"u8, Publisher);
        output.Close('}');
    }

    // A tombstone must repeat the record's timestamp and publisher, so an application value cannot match by accident.
    private static bool IsDeletion(RawJson value, PeerId publisher, long timestamp)
    {
        if (value.Kind != RawJsonKind.Object)
            return false;
        var fields = new JsonFieldReader(value, TombstoneNames, stackalloc JsonSlice[TombstoneNames.Count]);
        return fields.IsTrue("deleted") && fields.OptionalInteger("deletedAt") == timestamp && fields.OptionalPeer("deletedBy") == publisher
            && fields.Extra().IsEmpty && fields.Done(out _);
    }

    private static RecordSpace ReadSpace(ref JsonFieldReader fields, bool signed)
    {
        RawJson name = fields.Raw("space");
        RecordSpace space = name.TryGetString(out string? text) ? RecordSpaces.Find(text) : RecordSpace.None;
        if (space == RecordSpace.None && signed && name.Kind is not (RawJsonKind.Absent or RawJsonKind.Null))
            fields.Refuse(RejectReason.BadValue, "space is not one of private, public, frozen");
        return space;
    }
}
