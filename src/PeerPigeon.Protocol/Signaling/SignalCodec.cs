using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Text.Unicode;

namespace PeerPigeon.Protocol;

/// <summary>Encodes and decodes signalling messages as UTF-8 JSON.</summary>
/// <remarks>
/// Fields are written in this order: <c>{"type", "data", "fromPeerId", "targetPeerId", "networkName", "timestamp", "maxPeers", "error", …unknown
/// fields}</c>. Names are compared after unescaping, and a duplicate known field is rejected, so that a native hub and a legacy peer cannot read the
/// same bytes differently.
/// </remarks>
internal static class SignalCodec
{
    private const string System = "system";

    private static readonly JsonFieldNames Names =
        new("type", "data", "fromPeerId", "targetPeerId", "networkName", "timestamp", "maxPeers", "error");

    /// <summary>Reads one message; never throws, whatever the bytes.</summary>
    /// <param name="utf8">The message. The result refers to it, so its buffer must not be reused.</param>
    /// <param name="limits">The size and depth limits.</param>
    /// <param name="message">The message, or null.</param>
    /// <param name="rejection">The reason for a failure.</param>
    public static bool TryDecode(
        ReadOnlyMemory<byte> utf8, ProtocolLimits limits, [NotNullWhen(true)] out SignalMessage? message, out Rejection rejection)
    {
        ArgumentNullException.ThrowIfNull(limits);
        message = null;
        if (utf8.Length > limits.MaxMessageBytes)
            rejection = new(RejectReason.TooLarge, $"message of {utf8.Length} bytes exceeds {limits.MaxMessageBytes}");
        else if (!Utf8.IsValid(utf8.Span))
            rejection = new(RejectReason.NotUtf8, $"message of {utf8.Length} bytes is not UTF-8");
        else if (utf8.IsEmpty)
            rejection = new(RejectReason.NotJson, "message is empty");
        else
            return TryRead(
                new JsonFieldReader(utf8, Names, stackalloc JsonSlice[Names.Count], limits.MaxDepth, limits.MaxMembers), limits, out message,
                out rejection);
        return false;
    }

    /// <summary>Writes a message.</summary>
    public static byte[] Encode(SignalMessage message)
    {
        JsonOutput output = Write(message);
        return output.ToArray();
    }

    /// <summary>Appends a message.</summary>
    public static void Encode(SignalMessage message, IBufferWriter<byte> output)
    {
        ArgumentNullException.ThrowIfNull(output);
        JsonOutput text = Write(message);
        output.Write(text.Written);
        text.Dispose();
    }

    /// <summary>Reads a message that is nested in an already validated value.</summary>
    internal static bool TryRead(RawJson value, ProtocolLimits limits, [NotNullWhen(true)] out SignalMessage? message, out Rejection rejection) =>
        TryRead(new JsonFieldReader(value, Names, stackalloc JsonSlice[Names.Count]), limits, out message, out rejection);

    private static bool TryRead(
        JsonFieldReader fields, ProtocolLimits limits, [NotNullWhen(true)] out SignalMessage? message, out Rejection rejection)
    {
        string type = fields.NonEmptyText("type", limits.MaxIdLength, SignalTypes.Names);
        RawJson from = fields.Raw("fromPeerId");
        bool fromSystem = from.IsText(System);
        RawJson maxPeers = fields.Raw("maxPeers");
        message = new(type, SignalTypes.KindOf(type))
        {
            Data = fields.Raw("data"),
            From = fromSystem ? null : fields.OptionalPeer("fromPeerId"),
            FromSystem = fromSystem,
            Target = fields.OptionalPeer("targetPeerId"),
            Network = fields.OptionalNetwork("networkName"),
            Timestamp = fields.OptionalInteger("timestamp"),
            MaxPeers = maxPeers.Kind == RawJsonKind.Number && JsonNumber.TryInteger(maxPeers.Utf8.Span, 0, int.MaxValue, out long links)
                ? (int)links
                : null,
            Error = fields.OptionalText("error", ProtocolLimits.MaxTextLength),
            Extra = fields.Extra(),
        };
        return fields.Done(ref message, out rejection);
    }

    private static JsonOutput Write(SignalMessage message)
    {
        ArgumentNullException.ThrowIfNull(message);
        var output = new JsonOutput(message.Data.Utf8.Length + message.Extra.Length + 320);
        output.Open('{');
        output.Text("type"u8, message.Type);
        output.Value("data"u8, message.Data);
        if (message.FromSystem)
            output.Text("fromPeerId"u8, System);
        else
            output.Peer("fromPeerId"u8, message.From);
        output.Peer("targetPeerId"u8, message.Target);
        output.Text("networkName"u8, message.Network?.WireName);
        output.Integer("timestamp"u8, message.Timestamp);
        output.Integer("maxPeers"u8, message.MaxPeers);
        output.Text("error"u8, message.Error);
        output.RawFields(message.Extra.Span);
        output.Close('}');
        return output;
    }
}
