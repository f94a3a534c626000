namespace PeerPigeon.Transport;

/// <summary>Converts P-256 signatures between the wire format (r and s, 32 bytes each) and OpenSSL's DER sequence (RFC 3279, 2.2.3).</summary>
/// <remarks>Every length fits in one byte and untrusted input is never parsed as DER, so no general ASN.1 reader or writer is needed.</remarks>
internal static class DerSignature
{
    /// <summary>Bytes of the form on the wire.</summary>
    public const int FixedBytes = 2 * NumberBytes;

    /// <summary>Bytes of the DER form at most: tag and length three times, and a zero before each number.</summary>
    public const int MaxDerBytes = FixedBytes + 8;

    private const int NumberBytes = 32;
    private const byte Sequence = 0x30, Integer = 0x02;

    /// <summary>Writes the DER form of any 64 bytes.</summary>
    /// <returns>Its length.</returns>
    public static int FromFixed(ReadOnlySpan<byte> signature, Span<byte> der)
    {
        int length = WriteInteger(signature[..NumberBytes], der[2..]);
        length += WriteInteger(signature[NumberBytes..], der[(2 + length)..]);
        (der[0], der[1]) = (Sequence, (byte)length);
        return 2 + length;
    }

    /// <summary>Converts a signature made by OpenSSL to the wire format.</summary>
    public static byte[] ToFixed(ReadOnlySpan<byte> der)
    {
        var signature = new byte[FixedBytes];
        int length = ReadInteger(der[2..], signature.AsSpan(..NumberBytes));
        ReadInteger(der[(2 + length)..], signature.AsSpan(NumberBytes..));
        return signature;
    }

    private static int ReadInteger(ReadOnlySpan<byte> der, Span<byte> into)
    {
        ReadOnlySpan<byte> number = der.Slice(2, der[1]).TrimStart((byte)0);
        number.CopyTo(into[^number.Length..]);
        return 2 + der[1];
    }

    // Minimal two's complement encoding.
    private static int WriteInteger(ReadOnlySpan<byte> number, Span<byte> der)
    {
        number = number.TrimStart((byte)0);
        int zeros = number is [] or [>= 0x80, ..] ? 1 : 0;
        (der[0], der[1], der[2]) = (Integer, (byte)(zeros + number.Length), 0);
        number.CopyTo(der[(2 + zeros)..]);
        return 2 + zeros + number.Length;
    }
}
