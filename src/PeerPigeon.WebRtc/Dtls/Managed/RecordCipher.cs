using System.Buffers.Binary;
using System.Security.Cryptography;

namespace PeerPigeon.WebRtc;

/// <summary>Protects the records of epoch 1 with AES-GCM (RFC 5288), and drops replayed ones (RFC 6347 §4.1.2.6).</summary>
internal sealed class RecordCipher : IDisposable
{
    /// <summary>The implicit part of the nonce, which comes from the key block.</summary>
    public const int SaltBytes = 4;

    private const int ExplicitNonceBytes = 8, TagBytes = 16, PayloadAt = DtlsRecords.HeaderBytes + ExplicitNonceBytes;
    private const long Epoch1 = 1L << 48;
    private const int ReplayWindow = 64;

    private readonly AesGcm _writeKey;
    private readonly AesGcm _readKey;
    private readonly byte[] _writeNonce = new byte[SaltBytes + ExplicitNonceBytes];
    private readonly byte[] _readNonce = new byte[SaltBytes + ExplicitNonceBytes];
    private long _nextSequence;
    private long _highestRead = -1;

    // Bit n is set if record _highestRead - n has been read.
    private ulong _read;

    /// <param name="keyBlock">The client's key, the server's key, the client's salt and the server's salt.</param>
    /// <param name="isClient">This side's role.</param>
    /// <param name="nextSequence">Above every sequence number that the handshake used in epoch 1, because it is also the nonce.</param>
    public RecordCipher(ReadOnlySpan<byte> keyBlock, bool isClient, long nextSequence)
    {
        KeyBytes = (keyBlock.Length / 2) - SaltBytes;
        (int own, int other) = isClient ? (0, 1) : (1, 0);
        _writeKey = new(keyBlock.Slice(own * KeyBytes, KeyBytes), TagBytes);
        _readKey = new(keyBlock.Slice(other * KeyBytes, KeyBytes), TagBytes);
        keyBlock.Slice((2 * KeyBytes) + (own * SaltBytes), SaltBytes).CopyTo(_writeNonce);
        keyBlock.Slice((2 * KeyBytes) + (other * SaltBytes), SaltBytes).CopyTo(_readNonce);
        _nextSequence = nextSequence;
    }

    public int KeyBytes { get; }

    /// <returns>The length of the record.</returns>
    public int Encrypt(byte contentType, ReadOnlySpan<byte> plaintext, Span<byte> record)
    {
        if (_nextSequence >= Epoch1)
            throw new InvalidOperationException("DTLS has used all sequence numbers of this connection; open another one.");
        record[0] = contentType;
        BinaryPrimitives.WriteUInt16BigEndian(record[DtlsRecords.VersionAt..], DtlsRecords.Version12);
        BinaryPrimitives.WriteInt64BigEndian(record[DtlsRecords.EpochAt..], Epoch1 | _nextSequence++);
        BinaryPrimitives.WriteUInt16BigEndian(record[DtlsRecords.LengthAt..], (ushort)(plaintext.Length + DtlsRecords.AeadOverheadBytes));
        ReadOnlySpan<byte> explicitNonce = record[DtlsRecords.EpochAt..DtlsRecords.LengthAt];
        explicitNonce.CopyTo(record[DtlsRecords.HeaderBytes..]);
        explicitNonce.CopyTo(_writeNonce.AsSpan(SaltBytes));

        Span<byte> associated = stackalloc byte[DtlsRecords.HeaderBytes];
        WriteAssociatedData(record, plaintext.Length, associated);
        _writeKey.Encrypt(
            _writeNonce, plaintext, record.Slice(PayloadAt, plaintext.Length), record.Slice(PayloadAt + plaintext.Length, TagBytes), associated);
        return PayloadAt + plaintext.Length + TagBytes;
    }

    /// <param name="record">One record that has passed <see cref="DtlsRecords.ValidPrefix"/>.</param>
    /// <param name="plaintext">Has room for <see cref="DtlsRecords.MaxPlaintext"/> bytes.</param>
    /// <returns>The length of the plaintext, or -1 if the record is of another epoch, replayed or not authentic.</returns>
    public int Decrypt(ReadOnlySpan<byte> record, Span<byte> plaintext)
    {
        long age = _highestRead - DtlsRecords.SequenceOf(record);
        if (DtlsRecords.EpochOf(record) != 1 || age >= ReplayWindow || (age >= 0 && ((_read >> (int)age) & 1) != 0))
            return -1;

        int length = record.Length - PayloadAt - TagBytes;
        record[DtlsRecords.HeaderBytes..PayloadAt].CopyTo(_readNonce.AsSpan(SaltBytes));
        Span<byte> associated = stackalloc byte[DtlsRecords.HeaderBytes];
        WriteAssociatedData(record, length, associated);
        try
        {
            _readKey.Decrypt(_readNonce, record.Slice(PayloadAt, length), record[^TagBytes..], plaintext[..length], associated);
        }
        catch (CryptographicException)
        {
            return -1;
        }

        // Only an authentic record moves the window, or a forged sequence number would block the genuine ones.
        if (age < 0)
        {
            _highestRead = _highestRead - age;
            _read = -age < ReplayWindow ? _read << (int)-age : 0;
            age = 0;
        }

        _read |= 1UL << (int)age;
        return length;
    }

    public void Dispose()
    {
        _writeKey.Dispose();
        _readKey.Dispose();
    }

    /// <summary>Epoch and sequence number, content type, version and length of the plaintext (RFC 5246 §6.2.3.3).</summary>
    private static void WriteAssociatedData(ReadOnlySpan<byte> record, int plaintextLength, Span<byte> associated)
    {
        record[DtlsRecords.EpochAt..DtlsRecords.LengthAt].CopyTo(associated);
        record[..DtlsRecords.EpochAt].CopyTo(associated[ExplicitNonceBytes..]);
        BinaryPrimitives.WriteUInt16BigEndian(associated[DtlsRecords.LengthAt..], (ushort)plaintextLength);
    }
}
