using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Threading.Channels;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>An incoming stream from another member. Read it to its end, or abort it.</summary>
/// <remarks>
/// A slow reader applies backpressure to the sender. The stream is aborted if nothing is read for <c>peerpigeon.stream.patience</c>. It can be read
/// once, from any thread. If this peer restarts with the same peer id before it has confirmed the stream, a sender with a seekable source sends it
/// again with the same <c>Id</c>. A stream never moves to another peer id, even if it was sent to a name.
/// </remarks>
public sealed class MeshStream
{
    private const string Corrupt = "its content does not match the sender's checksum";

    private readonly Channel<InboundFrame> _chunks = Channel.CreateUnbounded<InboundFrame>();
    private readonly Action<string> _abort;
    private readonly TransferReader? _transfer;
    private long _received;
    private long _read;
    private int _reading;
    private string? _abandoned;
    private volatile bool _isRead;
    private volatile bool _isInterrupted;

    internal MeshStream(PeerId from, NetworkName network, StreamFrame.Init init, Action<string> abort, TransferReader? transfer = null)
    {
        _transfer = transfer;
        From = from;
        NetworkName = network;
        Id = init.StreamId;
        Kind = init.Kind;
        FileName = init.FileName;
        MimeType = init.MimeType;
        TotalSize = init.TotalSize;
        _abort = abort;
    }

    /// <summary>The sender.</summary>
    public PeerId From { get; }

    /// <summary>Whether the sender proved its id.</summary>
    public bool IsProven { get; internal init; }

    /// <summary>
    /// Whether only <see cref="Confirm"/> confirms receipt to the sender. By default, receipt is confirmed when the stream has been read to its end.
    /// </summary>
    /// <remarks>
    /// Set this before reading to confirm only after the data is safely stored. Then always call <see cref="Confirm"/> or <see cref="Abort"/>.
    /// <c>CopyToAsync</c> flushes its destination, but not to the disk. To survive a power cut, confirm after <c>Flush(flushToDisk: true)</c>, within
    /// <c>stream.resume-timeout</c> of the last read.
    /// </remarks>
    public bool ConfirmsManually { get; set; }

    /// <summary>The network in which the stream was received.</summary>
    public NetworkName NetworkName { get; }

    /// <summary>The stream's id, chosen by the sender and unique on its link.</summary>
    public string Id { get; }

    /// <summary><c>binary</c>, <c>file</c> or <c>blob</c>.</summary>
    public string Kind { get; }

    /// <summary>The file name given by the sender. It is untrusted: do not use it as a path without sanitizing it.</summary>
    public string? FileName { get; }

    /// <summary>The MIME type declared by the sender.</summary>
    public string? MimeType { get; }

    /// <summary>The size in bytes declared by the sender; null if it declared none.</summary>
    public long? TotalSize { get; }

    /// <summary>The number of bytes received so far.</summary>
    public long BytesReceived => Interlocked.Read(ref _received);

    /// <summary>The number of bytes read so far.</summary>
    public long BytesRead => Interlocked.Read(ref _read);

    /// <summary>Ends pending reads when the mesh shuts down.</summary>
    internal MeshShutdown? Shutdown { get; set; }

    /// <summary>Called on the reader's thread when its read ends.</summary>
    internal Action<StreamOutcome>? Observer { get; set; }

    private long Position => (_transfer?.Start ?? 0) + BytesRead;

    /// <summary>Reads the chunks in order, until the sender has sent the whole stream.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.StreamAborted"/>: either side aborted the stream, or the link ended.</exception>
    /// <exception cref="InvalidOperationException">The stream was already read.</exception>
    public IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAllAsync(CancellationToken cancellationToken = default) =>
        ReadChunksAsync(destination: null, cancellationToken);

    private async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadChunksAsync(
        Stream? destination, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (Interlocked.Exchange(ref _reading, 1) != 0)
            throw new InvalidOperationException($"stream {Id} is already being read; a stream can have only one reader");
        using IncrementalHash? hash = Observer is null || _transfer is { HasChecksum: true } ? null : _transfer?.ResumedHash() ?? Checksums.Create();
        string failure = "the reader stopped";
        MeshShutdown.CallScope ending = InterruptOnShutdown();
        try
        {
            _transfer?.Accept();
            // Not the channel's ReadAllAsync, which continues on the thread pool, also in a simulation.
            while (await _chunks.Reader.WaitToReadAsync(cancellationToken))
            {
                if (!_chunks.Reader.TryRead(out InboundFrame? chunk))
                    continue;
                hash?.AppendData(chunk.Payload.Span);
                Take(chunk);
                yield return chunk.Payload;
            }

            if (Volatile.Read(ref _abandoned) is { } reason)
            {
                failure = reason;
                throw Aborted(failure);
            }

            if (_transfer?.IsIntact() == false)
            {
                _abort(Corrupt);
                failure = Corrupt;
                throw Aborted(failure);
            }

            // A buffered destination reports a full disk only when it is flushed.
            if (destination is not null)
                await destination.FlushAsync(cancellationToken);
            _isRead = true;
            if (!ConfirmsManually)
                Confirm();
        }
        finally
        {
            ending.Dispose();
            _transfer?.Close();
            if (!_isRead && !ConfirmsManually)
                Abort("the reader stopped");
            Observer?.Invoke(_isRead
                ? new(this, Position, hash is null ? _transfer?.Sha256 : Checksums.Of(hash), Error: null)
                : new(this, Position, Sha256: null, _chunks.Reader.Completion.Exception?.InnerException as MeshException ?? Aborted(failure)));
        }
    }

    /// <summary>
    /// Resumes from the partial content of an earlier, interrupted stream. Call it before reading, then append the data that you read.
    /// </summary>
    /// <remarks>
    /// The sender compares the checksum of the partial content with its own and skips those bytes if they match. If they do not match, or the sender
    /// cannot seek, the partial content is truncated to zero length. The sender learns its length and checksum, so offer it
    /// only to the peer that it came from: see <see cref="IsProven"/>. A stream that was sent with <c>Confirm = false</c> resumes only if it has
    /// more than 4 MiB.
    /// </remarks>
    /// <param name="partial">The partial content. It must be readable, writable and seekable, and is left positioned at its end.</param>
    /// <param name="cancellationToken">Aborts the stream.</param>
    /// <returns>The number of bytes that were kept.</returns>
    /// <exception cref="MeshException"><see cref="MeshErrors.StreamAborted"/>: the stream ended meanwhile. The partial content is
    /// unchanged.</exception>
    /// <exception cref="InvalidOperationException">The stream is being read already.</exception>
    public async Task<long> ResumeAsync(Stream partial, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(partial);
        if (Volatile.Read(ref _reading) != 0)
            throw new InvalidOperationException($"stream {Id} is already being read; resume it before reading");
        using MeshShutdown.CallScope ending = InterruptOnShutdown();
        await using CancellationTokenRegistration cancelled = cancellationToken.UnsafeRegister(_ => Abort("the reader stopped"), null);
        if ((_transfer is null ? 0 : await _transfer.OfferAsync(partial, cancellationToken)) is not { } kept)
        {
            await _chunks.Reader.Completion;
            throw Aborted("no data arrived");
        }

        partial.SetLength(kept);
        partial.Position = kept;
        return kept;
    }

    /// <summary>Confirms receipt to the sender when <see cref="ConfirmsManually"/> is set. Senders of older versions get no confirmation.</summary>
    /// <exception cref="InvalidOperationException">The stream was not read to its end.</exception>
    public void Confirm()
    {
        if (!_isRead)
            throw new InvalidOperationException($"stream {Id} was not read to its end; read it first, or abort it");
        _transfer?.Confirm();
    }

    /// <summary>Copies the whole stream to a destination stream, and flushes that before receipt is confirmed.</summary>
    /// <inheritdoc cref="ReadAllAsync" />
    public async Task CopyToAsync(Stream destination, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(destination);
        await foreach (ReadOnlyMemory<byte> chunk in ReadChunksAsync(destination, cancellationToken))
            await destination.WriteAsync(chunk, cancellationToken);
    }

    /// <summary>Aborts the stream and discards unread data. The sender is notified, unless the stream was already confirmed.</summary>
    public void Abort(string reason)
    {
        ArgumentNullException.ThrowIfNull(reason);
        if (!_isInterrupted)
            _abort(reason);
        if (_transfer is not null)
            Break(reason);      // its actor may be gone
        Abandon(reason);
    }

    // A stopping host may be waiting for the reader, so a stream that makes no progress is aborted.
    private MeshShutdown.CallScope InterruptOnShutdown()
    {
        MeshShutdown.CallScope scope = Shutdown?.CreateScope(CallLimits.OfStream(() => BytesRead), CancellationToken.None) ?? default;
        scope.Token.UnsafeRegister(static stream => ((MeshStream)stream!).Interrupt("the mesh is shutting down"), this);
        return scope;
    }

    // A sender that can restart is not notified, so that it resumes when this process is back.
    private void Interrupt(string reason)
    {
        _isInterrupted = _transfer is { IsRestartable: true };
        if (!_isInterrupted)
            _abort(reason);
        Break(reason);
    }

    /// <summary>Releases unread chunks, which would block the link. Further reads fail with the reason.</summary>
    internal void Abandon(string reason)
    {
        while (_chunks.Reader.TryRead(out InboundFrame? chunk))
        {
            Interlocked.CompareExchange(ref _abandoned, reason, null);
            chunk.Release();
        }
    }

    internal void Add(InboundFrame chunk)
    {
        Interlocked.Add(ref _received, chunk.Payload.Length);
        if (!_chunks.Writer.TryWrite(chunk))
            chunk.Release();
    }

    internal void Complete() => _chunks.Writer.TryComplete();

    /// <summary>Ends the stream with an error and releases unread chunks.</summary>
    internal void Break(string reason)
    {
        if (_chunks.Writer.TryComplete(Aborted(reason)))
            Abandon(reason);
        _transfer?.Fail();
    }

    private MeshException Aborted(string reason) =>
        new(MeshErrors.StreamAborted, $"stream {Id} of {From} ended after {BytesReceived} bytes: {reason}");

    private void Take(InboundFrame chunk)
    {
        long read = Interlocked.Add(ref _read, chunk.Payload.Length);
        _transfer?.OnRead(chunk.Payload.Span, read);
        chunk.Release();
    }
}
