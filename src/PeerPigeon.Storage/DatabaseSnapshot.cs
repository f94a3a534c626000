using Microsoft.Win32.SafeHandles;
using static PeerPigeon.Storage.SqliteFileOpener;

namespace PeerPigeon.Storage;

/// <summary>The content of an open database at one instant, as a file that needs no log.</summary>
/// <remarks>It takes no disk space and blocks no writer: new commits go to the log, and checkpoints wait until it is disposed.</remarks>
internal sealed class DatabaseSnapshot : Stream
{
    private readonly string _path;
    private readonly LogFile _log;
    private readonly DatabasePages _pages;
    private readonly byte[] _page = new byte[PageBytes];
    private volatile string? _endedBy;

    public DatabaseSnapshot(string path, SafeFileHandle file, LogFile log)
    {
        _path = path;
        _log = log;
        _pages = new(file, log);
    }

    public bool IsOpen => _endedBy is null;

    public override bool CanRead => true;

    public override bool CanSeek => true;

    public override bool CanWrite => false;

    public override long Length => (long)_pages.Count * PageBytes;

    public override long Position { get; set; }

    /// <summary>Makes further reads fail, because the file is about to change.</summary>
    public void Revoke(string reason) => _endedBy ??= reason;

    /// <summary>Checks the structure of the file, and reports damage. Of a snapshot that includes a log, only that is checked.</summary>
    /// <remarks>SQLite cannot open a file that was deleted, so that one is checked only by the start after its restore.</remarks>
    public Task CheckAsync(LossReport losses) => Task.Run(() =>
    {
        if ((_log.Frames.Count > 0 ? _log.HasGap : File.Exists(_path) && !IsIntactWithoutLog(_path)) && IsOpen)
            losses.Add($"'{_path}' is damaged, also in this backup; restart the peer to salvage the valid rows, and keep earlier backups");
    });

    /// <exception cref="IOException">The disk cannot be read, or the snapshot was revoked.</exception>
    public override int Read(Span<byte> buffer)
    {
        int start = (int)(Position % PageBytes), count = (int)Math.Clamp(Length - Position, 0, Math.Min(buffer.Length, PageBytes - start));
        if (count == 0)
            return 0;
        try
        {
            _pages.Read((uint)(Position / PageBytes) + 1, _page);
        }
        catch (ObjectDisposedException) when (!IsOpen)
        {
            // Reported below.
        }

        // Checked after the read, because a checkpoint may have begun during it.
        if (_endedBy is { } reason)
            throw new IOException($"the backup of '{_path}' was abandoned, because {reason}; try again");
        _page.AsSpan(start, count).CopyTo(buffer);
        Position += count;
        return count;
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return new(this.ReadAtLeast(buffer.Span, buffer.Length, throwOnEndOfStream: false));
    }

    public override long Seek(long offset, SeekOrigin origin) =>
        Position = offset + (origin == SeekOrigin.Begin ? 0 : origin == SeekOrigin.Current ? Position : Length);

    public override void Flush()
    {
    }

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        Revoke("it was closed");
        _log.Dispose();
        base.Dispose(disposing);
    }
}
