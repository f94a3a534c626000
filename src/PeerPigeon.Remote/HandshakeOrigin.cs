using Google.Protobuf;
using PeerPigeon.Protocol;

namespace PeerPigeon.Remote;

/// <summary>Checks the origin in Akka.Remote's handshake, which Akka.Remote itself believes without proof.</summary>
/// <remarks>
/// Akka.Remote's generated classes are internal, so the fields of its WireFormats.proto are read by number. Protobuf merges repeated occurrences of
/// a field, so every occurrence must be right.
/// </remarks>
internal static class HandshakeOrigin
{
    private const uint Payload = (1 << 3) | 2, Instruction = (2 << 3) | 2;      // AkkaProtocolMessage
    private const uint HandshakeInfo = (2 << 3) | 2;                            // AkkaControlMessage
    private const uint Origin = (1 << 3) | 2;                                   // AkkaHandshakeInfo
    private const uint SystemName = (1 << 3) | 2, Host = (2 << 3) | 2, Protocol = (4 << 3) | 2;     // AddressData

    /// <summary>Whether a frame is well-formed, and names no origin other than <paramref name="sender"/>.</summary>
    public static bool IsTruthful(ReadOnlyMemory<byte> frame, PeerId sender)
    {
        // Nearly every frame is a single payload field.
        var fields = new BinaryFieldReader(frame);
        if (fields.ReadNumber() == Payload && fields.ReadNumber() == fields.Remaining.Length && !fields.HasFailed)
            return true;
        try
        {
            return Read(UnsafeByteOperations.UnsafeWrap(frame), Instruction)
                .SelectMany(instruction => Read(instruction, HandshakeInfo))
                .SelectMany(info => Read(info, Origin))
                .All(origin => IsAddressOf(origin, sender));
        }
        catch (InvalidProtocolBufferException)
        {
            return false;
        }
    }

    // An address is often handled as text, where a protocol or a system name with '@' could stand in for the host.
    private static bool IsAddressOf(ByteString origin, PeerId sender) =>
        Text(origin, Host) == sender.ToString() && IsMeshProtocol(Text(origin, Protocol)) && IsPlainName(Text(origin, SystemName));

    // Each transport adapter adds a prefix, as in "trttl.pigeon".
    private static bool IsMeshProtocol(string? protocol) =>
        protocol?.Split('.') is [.. var adapters, MeshTransport.Scheme] && adapters.All(IsPlainName);

    private static bool IsPlainName(string? name) => name?.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_') == true;

    private static string? Text(ByteString message, uint tag) => Read(message, tag).ToArray() is [var only] ? only.ToStringUtf8() : null;

    private static IEnumerable<ByteString> Read(ByteString message, uint tag)
    {
        using CodedInputStream input = message.CreateCodedInput();
        while (input.ReadTag() is not 0 and uint next)
        {
            if (next == tag)
                yield return input.ReadBytes();
            else
                input.SkipLastField();
        }
    }
}
