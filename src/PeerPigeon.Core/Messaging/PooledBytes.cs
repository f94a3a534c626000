using System.Buffers;

namespace PeerPigeon.Core;

/// <summary>The bytes of a message that spans several segments. It holds an array of the shared pool only while it is not empty.</summary>
internal sealed class PooledBytes
{
    private byte[] _bytes = [];

    public int Length { get; private set; }

    public int Capacity => _bytes.Length;

    /// <summary>It is valid until the next change.</summary>
    public ReadOnlyMemory<byte> Content => _bytes.AsMemory(0, Length);

    public void Append(ReadOnlySpan<byte> more)
    {
        int length = Length + more.Length;
        if (length > _bytes.Length)
        {
            byte[] larger = ArrayPool<byte>.Shared.Rent(length);
            Content.CopyTo(larger);
            ArrayPool<byte>.Shared.Return(_bytes);
            _bytes = larger;
        }

        more.CopyTo(_bytes.AsSpan(Length));
        Length = length;
    }

    public void Clear()
    {
        ArrayPool<byte>.Shared.Return(_bytes);
        _bytes = [];
        Length = 0;
    }
}
