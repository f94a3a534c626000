using System.Buffers;

namespace PeerPigeon.Actors.Sessions;

/// <summary>A first-in, first-out buffer in pooled blocks. An empty one holds no memory. Not thread-safe.</summary>
internal sealed class ByteQueue
{
    private const int BlockBytes = 32 * 1024;

    private readonly Queue<byte[]> _blocks = [];
    private byte[] _last = [];
    private int _start, _end;

    public int Count { get; private set; }

    public void Add(ReadOnlySpan<byte> bytes)
    {
        Count += bytes.Length;
        while (!bytes.IsEmpty)
        {
            if (_end == _last.Length)
            {
                _last = ArrayPool<byte>.Shared.Rent(BlockBytes);
                _blocks.Enqueue(_last);
                _end = 0;
            }

            int length = Math.Min(bytes.Length, _last.Length - _end);
            bytes[..length].CopyTo(_last.AsSpan(_end));
            _end += length;
            bytes = bytes[length..];
        }
    }

    /// <returns>The number of bytes that were moved to the destination.</returns>
    public int Take(Span<byte> destination)
    {
        int total = Math.Min(destination.Length, Count);
        for (var taken = 0; taken < total;)
        {
            byte[] first = _blocks.Peek();
            int length = Math.Min(total - taken, first.Length - _start);
            first.AsSpan(_start, length).CopyTo(destination[taken..]);
            taken += length;
            _start = (_start + length) % first.Length;
            if (_start == 0)
                ArrayPool<byte>.Shared.Return(_blocks.Dequeue());
        }

        Count -= total;
        if (Count == 0)
            Clear();
        return total;
    }

    public void Clear()
    {
        while (_blocks.TryDequeue(out byte[]? block))
            ArrayPool<byte>.Shared.Return(block);
        _last = [];
        _start = 0;
        _end = 0;
        Count = 0;
    }
}
