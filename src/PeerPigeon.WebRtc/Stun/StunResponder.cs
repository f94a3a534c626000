using System.Buffers.Binary;

namespace PeerPigeon.WebRtc;

/// <summary>The basic STUN server of RFC 8489 §12: answers a Binding request with the address that it came from.</summary>
/// <remarks>For <see cref="StunPathTest"/>, a padded request gets a response of its own length, inside a DTLS record header if it has one.</remarks>
internal static class StunResponder
{
    /// <summary>Bytes that a buffer for the response must have. A response is at most 2.2 times as long as its request.</summary>
    public const int MaxResponseBytes = 1500;

    /// <summary>Writes the response to a datagram.</summary>
    /// <returns>Its length; 0 if the datagram is not a Binding request that this server understands.</returns>
    public static int Respond(ReadOnlySpan<byte> datagram, UdpAddress from, Span<byte> response)
    {
        int framing = FramingBytes(datagram);
        if (!StunReader.TryParse(datagram[framing..], out StunReader request) || request.Class != StunClass.Request
            || request.Method != StunMethod.Binding || request.FindUnknown(stackalloc ushort[1]) > 0)
            return 0;
        var writer = new StunWriter(response[framing..], StunMethod.Binding, StunClass.Success, request.Transaction);
        writer.XorAddress(StunAttribute.XorMappedAddress, from);
        int padding = datagram.Length - framing - writer.Length - 4 - (request.HasFingerprint ? 8 : 0);
        if (request.Has(StunAttribute.PathPadding) && padding >= 0 && datagram.Length <= MaxResponseBytes)
            writer.Zeros(StunAttribute.PathPadding, padding);
        if (request.HasFingerprint)
            writer.Fingerprint();
        if (framing > 0)
            Frame(response[..(framing + writer.Length)]);
        return framing + writer.Length;
    }

    /// <summary>The length of the DTLS record header before a STUN message; 0 if there is none.</summary>
    public static int FramingBytes(ReadOnlySpan<byte> datagram) =>
        datagram is [DtlsRecords.Handshake, ..] and { Length: > DtlsRecords.HeaderBytes } ? DtlsRecords.HeaderBytes : 0;

    /// <summary>Writes the header of an encrypted DTLS handshake record into the first bytes of a datagram.</summary>
    public static void Frame(Span<byte> datagram)
    {
        datagram[..DtlsRecords.HeaderBytes].Clear();
        datagram[0] = DtlsRecords.Handshake;
        BinaryPrimitives.WriteUInt16BigEndian(datagram[DtlsRecords.VersionAt..], DtlsRecords.Version12);
        BinaryPrimitives.WriteUInt16BigEndian(datagram[DtlsRecords.EpochAt..], 1);
        BinaryPrimitives.WriteUInt16BigEndian(datagram[DtlsRecords.LengthAt..], (ushort)(datagram.Length - DtlsRecords.HeaderBytes));
    }
}
