using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace PeerPigeon.Protocol;

/// <summary>Writes the fields of session packets: numbers in unsigned LEB128, and texts as a length followed by UTF-8.</summary>
internal static class BinaryFieldWriter
{
    public static void WriteNumber(this ArrayBufferWriter<byte> output, long number)
    {
        Span<byte> bytes = output.GetSpan(BinaryFieldReader.MaxNumberBytes);
        var length = 0;
        for (; number >= 0x80; number >>= 7)
            bytes[length++] = (byte)(number | 0x80);
        bytes[length] = (byte)Math.Max(number, 0);
        output.Advance(length + 1);
    }

    /// <summary>Writes eight bytes, most significant first.</summary>
    public static void WriteFixed(this ArrayBufferWriter<byte> output, ulong number)
    {
        BinaryPrimitives.WriteUInt64BigEndian(output.GetSpan(sizeof(ulong)), number);
        output.Advance(sizeof(ulong));
    }

    public static void WriteFlag(this ArrayBufferWriter<byte> output, bool flag) => output.WriteNumber(flag ? 1 : 0);

    public static void WritePeer(this ArrayBufferWriter<byte> output, PeerId id)
    {
        id.CopyTo(output.GetSpan(PeerId.ByteLength));
        output.Advance(PeerId.ByteLength);
    }

    /// <summary>Writes the length, and then the bytes.</summary>
    public static void WriteBlock(this ArrayBufferWriter<byte> output, ReadOnlySpan<byte> bytes)
    {
        output.WriteNumber(bytes.Length);
        output.Write(bytes);
    }

    public static void WriteTime(this ArrayBufferWriter<byte> output, TimeSpan time) => output.WriteNumber((long)time.TotalMilliseconds);

    public static void WriteText(this ArrayBufferWriter<byte> output, string text)
    {
        if (text.Length == 0)
        {
            output.WriteNumber(0);
            return;
        }

        int length = Encoding.UTF8.GetByteCount(text);
        output.WriteNumber(length);
        output.Advance(Encoding.UTF8.GetBytes(text, output.GetSpan(length)));
    }
}

/// <summary>
/// Reads what <see cref="BinaryFieldWriter"/> wrote. It never throws: malformed input yields defaults and sets <see cref="HasFailed"/>.
/// </summary>
internal ref struct BinaryFieldReader(ReadOnlyMemory<byte> input)
{
    public const int MaxNumberBytes = 8;

    // About 500 years, so that sums of a few times cannot overflow.
    private const long MaxMilliseconds = 1L << 44;

    private readonly ReadOnlyMemory<byte> _input = input;
    private ReadOnlySpan<byte> _unread = input.Span;

    public readonly ReadOnlyMemory<byte> Remaining => _input[^_unread.Length..];

    public bool HasFailed { get; private set; }

    public long ReadNumber(long max = long.MaxValue)
    {
        ReadOnlySpan<byte> bytes = _unread;
        long number = 0;
        for (var i = 0; i < Math.Min(bytes.Length, MaxNumberBytes); i++)
        {
            number |= (long)(bytes[i] & 0x7F) << (7 * i);
            if (bytes[i] >= 0x80)
                continue;
            _unread = bytes[(i + 1)..];
            if (number <= max)
                return number;
            break;
        }

        HasFailed = true;
        return 0;
    }

    public int ReadCount() => (int)ReadNumber(int.MaxValue);

    public bool ReadFlag() => ReadNumber(1) == 1;

    public ulong ReadFixed() => BinaryPrimitives.TryReadUInt64BigEndian(ReadBytes(sizeof(ulong)).Span, out ulong number) ? number : 0;

    public PeerId ReadPeer() => ReadBytes(PeerId.ByteLength) is { IsEmpty: false } bytes ? PeerId.FromBytes(bytes.Span) : default;

    public ReadOnlyMemory<byte> ReadBlock() => ReadBytes(ReadNumber());

    public TimeSpan ReadTime() => TimeSpan.FromMilliseconds(ReadNumber(MaxMilliseconds));

    public string ReadText(int maxBytes) => ReadText(maxBytes, expected: "");

    /// <summary>Returns <paramref name="expected"/> itself if the field is that ASCII text, and otherwise a new string.</summary>
    public string ReadText(int maxBytes, string expected)
    {
        ReadOnlySpan<byte> utf8 = Take(ReadNumber(maxBytes));
        return Ascii.Equals(utf8, expected) ? expected : Encoding.UTF8.GetString(utf8);
    }

    public ReadOnlyMemory<byte> ReadBytes(long length)
    {
        int start = _input.Length - _unread.Length;
        return _input.Slice(start, Take(length).Length);
    }

    private ReadOnlySpan<byte> Take(long length)
    {
        HasFailed |= length > _unread.Length;
        ReadOnlySpan<byte> bytes = HasFailed ? default : _unread[..(int)length];
        _unread = _unread[bytes.Length..];
        return bytes;
    }
}
