using System.Runtime.CompilerServices;
using System.Threading.Channels;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>A stream that another member sends. Read it to its end, or abort it.</summary>
/// <remarks>
/// A slow reader slows the sender down. A reader that takes nothing for <c>peerpigeon.stream.patience</c> loses the stream.
/// May be read from any thread, once.
/// </remarks>
public sealed class MeshStream
{
    private const string Corrupt = "its content does not have the sender's checksum";

    private readonly Channel<InboundFrame> _chunks = Channel.CreateUnbounded<InboundFrame>();
    private readonly Action<string> _abort;
    private readonly TransferReader? _transfer;
    private long _received;
    private long _read;
    private int _reading;
    private string? _abandoned;
    private volatile bool _isRead;
    private volatile bool _isCut;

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

    /// <summary>Whether the sender gets its confirmation from <see cref="Confirm"/>. By default it gets it when the stream was read to its end.</summary>
    /// <remarks>Set it before reading, to confirm only what is safely stored. Then always call <see cref="Confirm"/> or <see cref="Abort"/>.</remarks>
    public bool ConfirmsManually { get; set; }

    /// <summary>The network of the link.</summary>
    public NetworkName NetworkName { get; }

    /// <summary>Chosen by the sender; unique on its link.</summary>
    public string Id { get; }

    /// <summary><c>binary</c>, <c>file</c> or <c>blob</c>.</summary>
    public string Kind { get; }

    /// <summary>The sender's name for it; not to be used as a path as it stands.</summary>
    public string? FileName { get; }

    /// <summary>What the sender says is in it.</summary>
    public string? MimeType { get; }

    /// <summary>Bytes that the sender says will come; null if it did not say.</summary>
    public long? TotalSize { get; }

    /// <summary>Bytes that arrived so far.</summary>
    public long BytesReceived => Interlocked.Read(ref _received);

    /// <summary>Bytes that were read so far.</summary>
    public long BytesRead => Interlocked.Read(ref _read);

    /// <summary>Cancelled when nobody waits for more any more: the mesh ends.</summary>
    internal CancellationToken Waits { get; set; }

    /// <summary>The chunks in order; ends when the sender has sent all of it.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.StreamAborted"/>: the sender or this side gave it up, or the link ended.</exception>
    /// <exception cref="InvalidOperationException">Read a second time.</exception>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAllAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        if (Interlocked.Exchange(ref _reading, 1) != 0)
            throw new InvalidOperationException($"stream {Id} is read already; a stream has one reader");
        CancellationTokenRegistration ending = CutAtEnding();
        try
        {
            _transfer?.Accept();
            // Not the channel's ReadAllAsync, which continues on the thread pool, also in a simulation.
            while (await _chunks.Reader.WaitToReadAsync(cancellationToken))
            {
                if (!_chunks.Reader.TryRead(out InboundFrame? chunk))
                    continue;
                Take(chunk);
                yield return chunk.Payload;
            }

            if (Volatile.Read(ref _abandoned) is { } reason)
                throw Aborted(reason);
            if (_transfer?.IsIntact() == false)
            {
                _abort(Corrupt);
                throw Aborted(Corrupt);
            }

            _isRead = true;
            if (!ConfirmsManually)
                Confirm();
        }
        finally
        {
            await ending.DisposeAsync();
            _transfer?.Close();
            if (!_isRead && !ConfirmsManually)
                Abort("the reader stopped");
        }
    }

    /// <summary>Continues what an earlier, broken stream left in a file. Call it before reading, then append what is read.</summary>
    /// <remarks>
    /// The sender compares the checksum of that part with its own content, and skips it if they match. Otherwise, and if the sender cannot seek
    /// or is of an older version, the part is emptied. The sender learns the part's length and checksum, so offer it only to the peer that it
    /// came from: see <see cref="IsProven"/>.
    /// </remarks>
    /// <param name="partial">The part. It must be able to read, write and seek, and is left at its end.</param>
    /// <param name="cancellationToken">Aborts the stream.</param>
    /// <returns>The bytes that were kept.</returns>
    /// <exception cref="MeshException"><see cref="MeshErrors.StreamAborted"/>: the stream ended meanwhile. The part is unchanged.</exception>
    /// <exception cref="InvalidOperationException">The stream is being read already.</exception>
    public async Task<long> ResumeAsync(Stream partial, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(partial);
        if (Volatile.Read(ref _reading) != 0)
            throw new InvalidOperationException($"stream {Id} is read already; resume it before reading");
        await using CancellationTokenRegistration ending = CutAtEnding();
        await using CancellationTokenRegistration cancelled = cancellationToken.UnsafeRegister(_ => Abort("the reader stopped"), null);
        if ((_transfer is null ? 0 : await _transfer.OfferAsync(partial, cancellationToken)) is not { } kept)
        {
            await _chunks.Reader.Completion;
            throw Aborted("it ended before it began");
        }

        partial.SetLength(kept);
        return partial.Position = kept;
    }

    /// <summary>Tells the sender that the stream has arrived, if <see cref="ConfirmsManually"/> is set. An older sender is told nothing.</summary>
    /// <exception cref="InvalidOperationException">The stream was not read to its end.</exception>
    public void Confirm()
    {
        if (!_isRead)
            throw new InvalidOperationException($"stream {Id} was not read to its end; read it first, or abort it");
        _transfer?.Confirm();
    }

    /// <summary>Writes the whole stream to another.</summary>
    /// <inheritdoc cref="ReadAllAsync" />
    public async Task CopyToAsync(Stream destination, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(destination);
        await foreach (ReadOnlyMemory<byte> chunk in ReadAllAsync(cancellationToken))
            await destination.WriteAsync(chunk, cancellationToken);
    }

    /// <summary>Gives the stream up, with what is not read yet. The sender is told, unless it has its confirmation already.</summary>
    public void Abort(string reason)
    {
        ArgumentNullException.ThrowIfNull(reason);
        if (!_isCut)
            _abort(reason);
        if (_transfer is not null)
            Break(reason);      // its actor may be gone
        Abandon(reason);
    }

    // Also while nothing comes: the reader may be what its host waits for.
    private CancellationTokenRegistration CutAtEnding() => Waits.UnsafeRegister(static stream => ((MeshStream)stream!).Cut("the mesh ends"), this);

    // A sender that can start over is not told, so that it resumes when this process is back.
    private void Cut(string reason)
    {
        _isCut = _transfer is { IsRestartable: true };
        if (!_isCut)
            _abort(reason);
        Break(reason);
    }

    /// <summary>What has come and is not read yet is given back: it holds the link up. Whoever reads on is told.</summary>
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

    /// <summary>Nothing more comes, and what is not read yet is given back.</summary>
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
