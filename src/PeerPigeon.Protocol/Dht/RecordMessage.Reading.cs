using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.Protocol;

internal abstract partial record RecordMessage
{
    private static readonly JsonFieldNames Names =
        new("kind", "request", "key", "record", "nearer", "records", "kept", "refused", "entries", "wanted", "lease", "causes", "messages", "after",
            "said");

    /// <summary>Parses the content of a frame. For an unknown kind it returns false without a rejection.</summary>
    /// <param name="content">The content.</param>
    /// <param name="message">The message, or null.</param>
    /// <param name="rejection">The reason for failure; empty if the kind is unknown.</param>
    public static bool TryRead(RawJson content, [NotNullWhen(true)] out RecordMessage? message, out Rejection rejection)
    {
        var fields = new JsonFieldReader(content, Names, stackalloc JsonSlice[Names.Count]);
        message = Read(ref fields);
        if (!fields.Done(out rejection))
            message = null;
        return message is not null;
    }

    private static RecordMessage? Read(ref JsonFieldReader fields)
    {
        string kind = fields.NonEmptyText("kind", ProtocolLimits.MaxNameLength);
        long request = fields.Integer("request", min: 0);
        return kind switch
        {
            "find" => new Find(request, fields.NonEmptyText("key", MaxKeyLength)),
            "found" => new Found(request, fields.Raw("record"), fields.Peers("nearer", MaxNearer)),
            "store" => new Store(request, fields.Values("records", MaxEntries)),
            "stored" => new Stored(
                request, fields.Indices("kept", MaxEntries), fields.Indices("refused", MaxEntries), fields.Values("records", MaxEntries))
            {
                Causes = fields.Texts("causes", MaxEntries, ProtocolLimits.MaxNameLength),
            },
            "digest" => new Digest(request, RecordEntry.ReadAll(ref fields, "entries", MaxEntries)),
            "lacking" => new Lacking(
                request, fields.Indices("kept", MaxEntries), fields.Indices("wanted", MaxEntries), fields.Values("records", MaxEntries)),
            "watch" => new Watch(request, fields.NonEmptyText("key", MaxKeyLength), fields.Integer("lease", min: 0)),
            "changed" => new Changed(fields.Values("records", MaxEntries)),
            "batch" => new Batch(fields.Values("messages", MaxEntries)),
            "busy" => new Busy(request, fields.Integer("after", min: 0)),
            "documents" => new Documents(fields.Raw("said")),
            "signal" => new Signal(fields.Raw("said")),
            _ => null,
        };
    }
}
