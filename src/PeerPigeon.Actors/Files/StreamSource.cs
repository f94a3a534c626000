using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Files;

/// <summary>The content of an outgoing stream, read in blocks and no faster than the rate limits allow.</summary>
internal sealed class StreamSource
{
    /// <summary>The largest block: below the large object heap.</summary>
    public const int MaxBlockBytes = StreamFrame.MaxChunkBytes;

    private readonly Stream _content;
    private readonly StreamContext _context;
    private readonly Throttle[] _throttles;
    private readonly long _start;
    private readonly long? _declaredSize;

    public StreamSource(Stream content, StreamOptions options, StreamContext context)
    {
        _content = content;
        _context = context;
        _declaredSize = options.TotalSize;
        _start = content.CanSeek ? content.Position : 0;
        Throttle?[] throttles = [context.Throttle, options.BytesPerSecond is { } rate ? new(rate) : null];
        _throttles = [.. throttles.OfType<Throttle>()];
        ChunkBytes = Math.Clamp(options.ChunkSize, StreamFrame.MinChunkBytes, StreamFrame.MaxChunkBytes);
        long tenth = _throttles.Select(throttle => throttle.BytesPerSecond / 10).DefaultIfEmpty(MaxBlockBytes).Min();
        BlockBytes = (int)Math.Clamp(tenth, ChunkBytes, MaxBlockBytes) / ChunkBytes * ChunkBytes;
    }

    /// <summary>Bytes in one frame.</summary>
    public int ChunkBytes { get; }

    /// <summary>Bytes that are worth reading at once: whole chunks.</summary>
    public int BlockBytes { get; }

    /// <summary>Reads at least a chunk, unless the content ends.</summary>
    /// <returns>Nothing at the end.</returns>
    public async ValueTask<ReadOnlyMemory<byte>> ReadAsync(int maxBytes, CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        byte[] block = GC.AllocateUninitializedArray<byte>(maxBytes);
        int read = await _content.ReadAtLeastAsync(block, ChunkBytes, throwOnEndOfStream: false, stop);
        if (_throttles.Length > 0)
            await _context.DelayAsync(_throttles.Max(throttle => throttle.Take(read, _context.Now)), stop);
        // The block is kept until the receiver has read it, and only its content counts against the window.
        return read < maxBytes / 2 ? block.AsSpan(0, read).ToArray() : block.AsMemory(0, read);
    }

    /// <summary>Checks the size of content that has ended. It may have grown meanwhile, as a log does.</summary>
    /// <exception cref="MeshException">It is shorter than was declared.</exception>
    public void ThrowIfTruncated(long size)
    {
        if (size < _declaredSize)
        {
            throw new MeshException(
                MeshErrors.StreamAborted,
                $"the source ended after {size} of {_declaredSize} bytes; send a copy if it can change, and set TotalSize only to an exact size");
        }
    }

    /// <summary>Goes back to the beginning.</summary>
    /// <returns>The content, to be read without a limit.</returns>
    public Stream Rewind()
    {
        _content.Position = _start;
        return _content;
    }
}
