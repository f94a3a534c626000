using System.Buffers;
using System.Text.Json;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>
/// Converts announce data to the data of <c>peer-discovered</c>. It removes the fields that only the hub needs and keeps unknown ones. The hub's own
/// fields come last, where they win in every JSON parser.
/// </summary>
internal static class AnnounceFilter
{
    // The data was validated on arrival, and the hub's fields make it slightly longer.
    private static readonly ProtocolLimits Checked = ProtocolLimits.Default with
    {
        MaxDepth = ProtocolLimits.DeepestNesting, MaxMessageBytes = int.MaxValue
    };

    // Peers limit the number of fields in an object, and the hub adds two.
    private static readonly int MaxFields = ProtocolLimits.Default.MaxMembers - 2;

    public static RawJson Publish(RawJson announced, PeerId peer, bool isHub)
    {
        ArrayBufferWriter<byte> output = new(announced.Utf8.Length + 80);
        output.Write("{"u8);
        ReadOnlySpan<byte> utf8 = announced.Utf8.Span;
        if (announced.Kind == RawJsonKind.Object)
        {
            Utf8JsonReader reader = new(utf8, new JsonReaderOptions { MaxDepth = ProtocolLimits.DeepestNesting });
            reader.Read();
            var kept = 0;
            while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
            {
                // An escaped name could disguise a private field, and has no legitimate use.
                bool keep = !reader.ValueIsEscaped && !IsPrivate(reader.ValueSpan);
                var start = (int)reader.TokenStartIndex;
                reader.Read();
                reader.Skip();
                if (!keep || kept == MaxFields)
                    continue;
                kept++;
                output.Write(utf8[start..(int)reader.BytesConsumed]);
                output.Write(","u8);
            }
        }

        WriteId(output, peer);
        output.Write(isHub ? ",\"isHub\":true}"u8 : ",\"isHub\":false}"u8);
        return Reparse(output);
    }

    private static void WriteId(ArrayBufferWriter<byte> output, PeerId peer)
    {
        output.Write("\"peerId\":\""u8);
        peer.Format(output.GetSpan(PeerId.TextLength)[..PeerId.TextLength]);
        output.Advance(PeerId.TextLength);
        output.Write("\""u8);
    }

    private static RawJson Reparse(ArrayBufferWriter<byte> output) =>
        RawJson.TryParse(output.WrittenMemory, Checked, out RawJson data, out Rejection rejection)
        ? data
        : throw new InvalidOperationException($"announce data of {output.WrittenCount} bytes could not be republished: {rejection}");

    private static bool IsPrivate(ReadOnlySpan<byte> name) =>
        name.SequenceEqual("peerId"u8) || name.SequenceEqual("isHub"u8) || name.SequenceEqual("unlisted"u8)
        || name.SequenceEqual("homeNetwork"u8) || name.SequenceEqual("proof"u8) || name.SequenceEqual("hubProof"u8);
}
