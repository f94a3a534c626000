using System.Buffers.Binary;

namespace PeerPigeon.WebRtc;

/// <summary>Constants and parsing helpers for DTLS records (RFC 6347 §4.1).</summary>
internal static class DtlsRecords
{
    /// <summary>Content type of the record that switches to the negotiated keys.</summary>
    public const byte ChangeCipherSpec = 20;

    /// <summary>Content type of alerts.</summary>
    public const byte Alert = 21;

    /// <summary>Content type of handshake messages.</summary>
    public const byte Handshake = 22;

    /// <summary>Content type of application data.</summary>
    public const byte ApplicationData = 23;

    /// <summary>Bytes before a record's content: type, version, epoch, sequence, length.</summary>
    public const int HeaderBytes = 13;

    /// <summary>The most bytes that a record may carry.</summary>
    public const int MaxPlaintext = 16_384;

    /// <summary>The overhead of the AEAD ciphers: an explicit nonce of 8 bytes (AES-GCM; ChaCha20 has none) and a tag of 16.</summary>
    public const int AeadOverheadBytes = 24;

    /// <summary>The overhead of ChaCha20-Poly1305: a tag.</summary>
    public const int ChaChaOverheadBytes = 16;

    /// <summary>IPv4 and UDP headers.</summary>
    public const int UdpOverhead = 28;

    /// <summary>The version number of DTLS 1.2.</summary>
    public const ushort Version12 = 0xFEFD;

    /// <summary>Offsets in a record's header. The 16-bit epoch is followed by the 48-bit sequence number.</summary>
    public const int VersionAt = 1, EpochAt = 3, LengthAt = 11;

    public static int EpochOf(ReadOnlySpan<byte> record) => BinaryPrimitives.ReadUInt16BigEndian(record[EpochAt..]);

    public static long SequenceOf(ReadOnlySpan<byte> record) => BinaryPrimitives.ReadInt64BigEndian(record[EpochAt..]) & 0xFFFF_FFFF_FFFF;

    /// <summary>Removes the first record from a datagram that <see cref="ValidPrefix"/> has cut to whole records.</summary>
    public static ReadOnlySpan<byte> TakeFirst(scoped ref ReadOnlySpan<byte> records)
    {
        ReadOnlySpan<byte> first = records[..(HeaderBytes + BinaryPrimitives.ReadUInt16BigEndian(records[LengthAt..]))];
        records = records[first.Length..];
        return first;
    }

    /// <summary>
    /// The length of the datagram's prefix that consists of complete records of plausible length. libssl closes the connection on an encrypted record
    /// that is too short for its AEAD overhead or too long, although anyone can forge one, so such records are filtered out first.
    /// </summary>
    /// <param name="datagram">Records, one after the other.</param>
    /// <param name="seal">The AEAD overhead in bytes.</param>
    public static int ValidPrefix(ReadOnlySpan<byte> datagram, int seal)
    {
        int valid = 0;
        while (datagram.Length - valid >= HeaderBytes)
        {
            ReadOnlySpan<byte> record = datagram[valid..];
            int length = BinaryPrimitives.ReadUInt16BigEndian(record[LengthAt..]);
            bool isSealed = EpochOf(record) != 0;
            if (length > record.Length - HeaderBytes || length > MaxPlaintext + (isSealed ? seal : 0) || (isSealed && length < seal))
                break;
            valid += HeaderBytes + length;
        }

        return valid;
    }
}
