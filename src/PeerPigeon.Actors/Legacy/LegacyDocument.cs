using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Legacy;

/// <summary>A document in the format of <c>mesh.distributedStorage</c> in PeerPigeon 1.1.3: a value and its metadata.</summary>
/// <remarks><c>{"value":…,"metadata":{"key":…,"owner":…,"type":"storage",…},"encrypted":false}</c></remarks>
internal sealed class LegacyDocument
{
    private const string StorageType = "storage";

    private readonly JObject _json;

    private LegacyDocument(JObject json) => _json = json;

    /// <summary>The value; encrypted if <see cref="IsEncrypted"/>.</summary>
    public JToken Value => _json["value"]!;

    /// <summary>The metadata written by the legacy peer: owner, times and version.</summary>
    public JObject Metadata => (JObject)_json["metadata"]!;

    /// <summary>Whether only the legacy peer that wrote it can read it.</summary>
    public bool IsEncrypted => _json["encrypted"] is JValue { Value: true };

    /// <summary>Parses a legacy document. The format is specific enough that other values do not match by accident.</summary>
    public static bool TryRead(RawJson json, [NotNullWhen(true)] out LegacyDocument? document)
    {
        document = null;

        // This runs for every read, and a search is ten times faster than a scan.
        if (json.Utf8.Span.IndexOf("\"metadata\""u8) < 0 && json.Utf8.Span.IndexOf("\\u00"u8) < 0)
            return false;
        if (json.Kind != RawJsonKind.Object || !json.TryGetMember("metadata", out RawJson metadata) || metadata.Kind != RawJsonKind.Object)
            return false;
        if (!metadata.TryGetMember("type", out RawJson type) || !type.TryGetString(out string? named) || named != StorageType)
            return false;
        if (json.ToToken() is JObject { Count: <= 4 } read && read["value"] is not null)
            document = new(read);
        return document is not null;
    }

    /// <summary>Converts a native document to the legacy format.</summary>
    /// <param name="label">Its name without owner.</param>
    public static RawJson From(string label, Document document) => RawJson.From(new JObject
    {
        ["value"] = document.Value,
        ["metadata"] = new JObject
        {
            ["key"] = label,
            ["baseKey"] = label,
            ["space"] = document.Space == DocumentSpace.Frozen ? "frozen" : "public",
            ["keyId"] = BinaryPrimitives.ReadUInt32BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(label))),
            ["owner"] = document.Writer.ToString(),
            ["isPublic"] = true,
            ["isImmutable"] = document.Space == DocumentSpace.Frozen,
            ["enableCRDT"] = false,
            ["allowedPeers"] = new JArray(),
            ["createdAt"] = document.Timestamp,
            ["updatedAt"] = document.Timestamp,
            ["version"] = 1,
            ["ttl"] = null,
            ["type"] = StorageType,
            ["dataType"] = "distributed-storage",
        },
        ["encrypted"] = false,
    });

    /// <summary>Returns this document with a new value, with the metadata updated as a legacy peer would.</summary>
    /// <param name="time">Milliseconds since 1970.</param>
    public RawJson With(RawJson value, long time)
    {
        JObject metadata = (JObject)Metadata.DeepClone();
        metadata["updatedAt"] = time;
        metadata["version"] = metadata["version"] is JValue { Type: JTokenType.Integer, Value: long and >= 0 and < int.MaxValue and var version }
            ? version + 1
            : 1;
        return RawJson.From(new JObject { ["value"] = value.ToToken(), ["metadata"] = metadata, ["encrypted"] = false });
    }
}
