namespace PeerPigeon.Protocol;

/// <summary>A legacy (1.1.3) DHT message between neighbours (docs/internals/wire-protocol.md, "Records of the DHT").</summary>
/// <remarks><c>{"type":"dht","messageType":…,"data":…,"from":…,"timestamp":…}</c></remarks>
internal abstract record DhtMessage
{
    /// <summary>The maximum length of a request id, in UTF-16 units; 1.1.3's are short, and may be empty.</summary>
    public const int MaxRequestLength = ProtocolLimits.MaxNameLength;

    private static readonly JsonFieldNames Names = new("type", "messageType", "data", "from", "timestamp");
    private static readonly JsonFieldNames DataNames = new("key", "requestId", "found", "data");

    private DhtMessage()
    {
    }

    /// <summary>Asks the neighbour to keep a record. Not answered.</summary>
    /// <param name="Record">The record.</param>
    public sealed record Store(DhtRecord Record) : DhtMessage
    {
        private protected override string Name => "dht_store";

        private protected override void WriteData(ref JsonOutput output) => Record.Write(ref output, withOriginalKey: true);
    }

    /// <summary>Asks for a record; the answer goes to the neighbour that asked, whatever <c>from</c> says.</summary>
    /// <param name="Key">The key. It may belong to any network, because 1.1.3 does not check.</param>
    /// <param name="Request">The request id, which the response echoes.</param>
    public sealed record Query(DhtKey Key, string Request) : DhtMessage
    {
        private protected override string Name => "dht_query";

        private protected override void WriteData(ref JsonOutput output)
        {
            output.Open('{');
            output.Text("key"u8, Key.Stored);
            output.Text("requestId"u8, Request);
            output.Close('}');
        }
    }

    /// <summary>Answers a query.</summary>
    /// <param name="Request">The query's request id.</param>
    /// <param name="Found">The record, or null.</param>
    public sealed record Response(string Request, DhtRecord? Found) : DhtMessage
    {
        private protected override string Name => "dht_query_response";

        private protected override void WriteData(ref JsonOutput output)
        {
            output.Open('{');
            output.Text("requestId"u8, Request);
            output.Boolean("found"u8, Found is not null);
            output.Name("data"u8);
            if (Found is null)
                output.Raw("null"u8);
            else
                Found.Write(ref output, withOriginalKey: false);
            output.Close('}');
        }
    }

    private protected abstract string Name { get; }

    /// <summary>The frame.</summary>
    /// <param name="from">The sender.</param>
    /// <param name="timestamp">Milliseconds since 1970.</param>
    public byte[] Encode(PeerId from, long timestamp)
    {
        var output = new JsonOutput(1024);
        output.Open('{');
        output.Text("type"u8, DataFrameTypes.NameOf(DataFrameKind.Dht));
        output.Text("messageType"u8, Name);
        output.Name("data"u8);
        WriteData(ref output);
        output.Peer("from"u8, from);
        output.Integer("timestamp"u8, timestamp);
        output.Close('}');
        return output.ToArray();
    }

    /// <summary>Parses a <see cref="DataFrameKind.Dht"/> frame. For an unknown message type it returns true and a null message.</summary>
    /// <remarks><c>from</c> and the frame's <c>timestamp</c> are ignored, as in 1.1.3.</remarks>
    public static bool TryRead(RawJson frame, out DhtMessage? message, out Rejection rejection)
    {
        message = null;
        var fields = new JsonFieldReader(frame, Names, stackalloc JsonSlice[Names.Count]);
        string kind = fields.NonEmptyText("messageType", ProtocolLimits.MaxNameLength);
        RawJson data = fields.Raw("data");
        if (!fields.Done(out rejection))
            return false;
        switch (kind)
        {
            case "dht_store":
                if (DhtRecord.TryRead(data, out DhtRecord? record, out rejection))
                    message = new Store(record);
                return message is not null;
            case "dht_query":
                return TryReadQuery(data, out message, out rejection);
            case "dht_query_response":
                return TryReadResponse(data, out message, out rejection);
            default:
                return true;
        }
    }

    private static bool TryReadQuery(RawJson data, out DhtMessage? message, out Rejection rejection)
    {
        var fields = new JsonFieldReader(data, DataNames, stackalloc JsonSlice[DataNames.Count]);
        DhtKey? key = DhtRecord.ReadKey(ref fields, "key");
        string request = fields.Text("requestId", MaxRequestLength);
        bool read = fields.Done(out rejection);
        message = read ? new Query(key!, request) : null;
        return read;
    }

    // Version 1.1.3 checks that "found" is truthy and "data" is present.
    private static bool TryReadResponse(RawJson data, out DhtMessage? message, out Rejection rejection)
    {
        message = null;
        var fields = new JsonFieldReader(data, DataNames, stackalloc JsonSlice[DataNames.Count]);
        string request = fields.Text("requestId", MaxRequestLength);
        bool found = fields.IsTrue("found");
        RawJson held = fields.Raw("data");
        if (!fields.Done(out rejection))
            return false;
        DhtRecord? record = null;
        if (found && held.Kind != RawJsonKind.Null && !DhtRecord.TryRead(held, out record, out rejection))
            return false;
        message = new Response(request, record);
        return true;
    }

    private protected abstract void WriteData(ref JsonOutput output);
}
