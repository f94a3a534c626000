using System.Security.Cryptography;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>
/// The reader's side of a transfer behind a <see cref="MeshStream"/>: verifies the checksum, and sends the start offset, acknowledgements and the
/// confirmation.
/// </summary>
/// <remarks>Used on the reader's thread, except for <see cref="Begin"/>, <see cref="Fail"/> and <see cref="Sha256"/>.</remarks>
/// <param name="open">Describes the transfer.</param>
/// <param name="send">Passes a frame on to the sender.</param>
internal sealed class TransferReader(LinkControl.TransferOpen open, Action<LinkControl.Transfer> send)
{
    private const int AckBytes = LinkControl.Transfer.WindowBytes / 16;

    private readonly TaskCompletionSource<long?> _start = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IncrementalHash? _hash;
    private bool _hasAccepted = !open.IsRestartable;
    private long _acknowledged;
    private long _activity;

    /// <summary>Whether the sender can seek, and so restart from any offset.</summary>
    public bool IsRestartable => open.IsRestartable;

    /// <summary>Whether the sender provides a checksum, which this reader verifies.</summary>
    public bool HasChecksum => open.HasChecksum;

    /// <summary>The sender's checksum; set before the last chunk is read.</summary>
    public string? Sha256 { get; set; }

    /// <summary>A counter that increases while the application's partial content is being hashed.</summary>
    public long Activity => Interlocked.Read(ref _activity);

    /// <summary>The offset of the first byte that comes.</summary>
    public long Start => _start.Task.IsCompleted ? _start.Task.Result ?? 0 : 0;

    /// <summary>The first data, or the end, has come at this offset.</summary>
    public void Begin(long offset) => _start.TrySetResult(offset);

    /// <summary>Signals that no data will arrive.</summary>
    public void Fail() => _start.TrySetResult(null);

    /// <summary>Offers the sender the partial content that is already here.</summary>
    /// <returns>Its length if the sender resumes after it, 0 if it starts over, null if the transfer failed.</returns>
    public async Task<long?> OfferAsync(Stream partial, CancellationToken stop)
    {
        if (_hasAccepted || partial.Length == 0 || partial.Length > open.Size)
            return 0;
        _hasAccepted = true;
        _hash = Checksums.Create();
        partial.Position = 0;
        long length = await Checksums.AppendAsync(_hash, partial, partial.Length, () => Interlocked.Increment(ref _activity), stop);
        send(new LinkControl.TransferAccept(open.Id, length, Checksums.Of(_hash)));
        long? start = await _start.Task;      // cancelling aborts the stream, which ends this wait
        stop.ThrowIfCancellationRequested();
        if (start != length)
            _hash.GetHashAndReset();
        return start;
    }

    /// <summary>Before reading, returns a copy of the hash of the partial content that was kept; null if none was offered.</summary>
    public IncrementalHash? ResumedHash() => _hash?.Clone();

    /// <summary>The application begins to read.</summary>
    public void Accept()
    {
        if (!_hasAccepted)
            send(new LinkControl.TransferAccept(open.Id, 0, Sha256: null));
        _hasAccepted = true;
        if (open.HasChecksum)
            _hash ??= Checksums.Create();
    }

    /// <summary>The application takes a chunk.</summary>
    /// <param name="bytesRead">The total number of bytes read, including this chunk.</param>
    public void OnRead(ReadOnlySpan<byte> chunk, long bytesRead)
    {
        if (open.HasChecksum)
            _hash!.AppendData(chunk);
        if (bytesRead - _acknowledged < AckBytes)
            return;
        _acknowledged = bytesRead;
        send(new LinkControl.TransferAck(open.Id, Start + bytesRead));
    }

    /// <summary>Whether all that was read has the sender's checksum, if there is one.</summary>
    public bool IsIntact() => !open.HasChecksum || Checksums.Of(_hash!) == Sha256;

    public void Confirm() => send(new LinkControl.TransferDone(open.Id, open.HasChecksum ? Sha256 : null));

    /// <summary>The application reads no more.</summary>
    public void Close() => _hash?.Dispose();
}
