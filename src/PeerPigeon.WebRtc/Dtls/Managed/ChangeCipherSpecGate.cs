using System.Buffers.Binary;

namespace PeerPigeon.WebRtc;

/// <summary>Keeps a client's ChangeCipherSpec from BouncyCastle's server until the CertificateVerify before it has arrived.</summary>
/// <remarks>
/// BouncyCastle stops reading epoch 0 at the ChangeCipherSpec. If the CertificateVerify was lost, it would then drop every retransmission of
/// it, and the handshake would never finish.
/// </remarks>
internal sealed class ChangeCipherSpecGate
{
    // The header of a handshake fragment (RFC 6347 §4.2.2): type, length, message sequence, fragment offset, fragment length.
    private const int LengthAt = 1, OffsetAt = 6, FragmentLengthAt = 9, HeaderBytes = 12;
    private const byte CertificateVerify = 15;

    private int _receivedBytes;
    private bool _isOpen;

    /// <summary>Whether a record of the client may be passed on. The client retransmits one that is not.</summary>
    public bool Admits(ReadOnlySpan<byte> record)
    {
        if (record[0] == DtlsRecords.Handshake && DtlsRecords.EpochOf(record) == 0)
            Scan(record[DtlsRecords.HeaderBytes..]);
        return _isOpen || record[0] != DtlsRecords.ChangeCipherSpec;
    }

    private static int ReadUInt24(ReadOnlySpan<byte> bytes) => (bytes[0] << 16) | BinaryPrimitives.ReadUInt16BigEndian(bytes[1..]);

    private void Scan(ReadOnlySpan<byte> fragments)
    {
        while (fragments.Length >= HeaderBytes)
        {
            int offset = ReadUInt24(fragments[OffsetAt..]);
            int length = ReadUInt24(fragments[FragmentLengthAt..]);
            if (length > fragments.Length - HeaderBytes)
                return;
            if (fragments[0] == CertificateVerify && offset <= _receivedBytes)
            {
                _receivedBytes = Math.Max(_receivedBytes, offset + length);
                _isOpen |= _receivedBytes >= ReadUInt24(fragments[LengthAt..]);
            }

            fragments = fragments[(HeaderBytes + length)..];
        }
    }
}
