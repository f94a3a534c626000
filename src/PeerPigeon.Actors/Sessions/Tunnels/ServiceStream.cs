using System.Diagnostics.CodeAnalysis;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Actors.Sessions;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>
/// A duplex byte stream between two members, encrypted end to end (docs/build/streams.md). One read and one write can run at the same time.
/// </summary>
/// <remarks>
/// A read returns 0 only if the other end has completed its writes or disposed the stream. If the stream breaks, reads return what has arrived and
/// then throw an <see cref="IOException"/>, whose inner <see cref="MeshException"/> has the code. Disposing sends the queued bytes and then
/// closes cleanly, and only <see cref="DisposeAsync"/> waits for that. To report a failure to the other end, call <see cref="Abort"/> first.
/// Log event 1901 reports bytes that are lost after <c>Dispose</c>. Only a response proves that the other end has processed the bytes.
/// </remarks>
public sealed class ServiceStream : Stream
{
    private readonly OverlayView _view;

    internal ServiceStream(Tunnel tunnel, OverlayView view)
    {
        Tunnel = tunnel;
        _view = view;
    }

    /// <summary>The other end. Its id is proven, and in a managed network so are its name and roles, which are those of this moment.</summary>
    public MeshMember Member
    {
        get
        {
            MeshMember member = _view.MembersOf(Tunnel.Network)?.Members.FirstOrDefault(fact => fact.Id.SameBytes(Tunnel.Peer)) is { } known
                ? OverlayView.Describe(known, Tunnel.Network) with { PeerId = Tunnel.Peer, Verified = true }
                : new(Tunnel.Peer, Tunnel.Network, [], Agent: null, IsSuspected: false, Verified: true);
            return Access is { } access
                ? member with { Name = access.NameOf(Tunnel.Peer), Roles = access.RolesOf(Tunnel.Peer) }
                : member with { Name = member.Name ?? Tunnel.PeerName };
        }
    }

    /// <inheritdoc />
    public override bool CanRead => !Tunnel.IsDisposed;

    /// <inheritdoc />
    public override bool CanWrite => !Tunnel.IsDisposed;

    /// <inheritdoc />
    public override bool CanSeek => false;

    /// <inheritdoc />
    public override long Length => throw new NotSupportedException();

    /// <inheritdoc />
    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    /// <summary>
    /// Completes, without an exception, when nothing more can be written: the other end has closed the stream, or it is broken. A handler that does
    /// not read learns from it that its caller has gone.
    /// </summary>
    public Task WritesClosed => Tunnel.Ended;

    internal Tunnel Tunnel { get; }

    /// <summary>Null unless the network is managed.</summary>
    internal RosterAccess? Access => _view.Managed?.Access;

    /// <summary>Ends this direction after the bytes that were written, like a TCP half-close. The stream can still be read.</summary>
    public void CompleteWrites() => Tunnel.CompleteWrites();

    /// <summary>Breaks the stream at both ends, and drops the bytes that were not sent yet.</summary>
    /// <param name="reason">Becomes part of the other end's exception.</param>
    public void Abort(string reason = "the application has aborted it") =>
        Tunnel.Abort(
            new MeshException(MeshErrors.StreamAborted, Labels.Escape(reason ?? "", SessionMessage.TunnelReset.MaxReasonLength)), sendsQueued: false);

    /// <inheritdoc />
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        Tunnel.ReadAsync(buffer, cancellationToken);

    /// <inheritdoc />
    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(Slice(buffer, offset, count), cancellationToken).AsTask();

    /// <summary>Blocks the calling thread until bytes arrive. Inside an actor or in virtual time, read asynchronously instead.</summary>
    public override int Read(byte[] buffer, int offset, int count) => ReadAsync(buffer, offset, count).GetAwaiter().GetResult();

    /// <summary>Completes when the bytes are queued. It waits while the other end does not read, or the path is slow.</summary>
    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        Tunnel.WriteAsync(buffer, cancellationToken);

    /// <inheritdoc />
    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(Slice(buffer, offset, count), cancellationToken).AsTask();

    /// <summary>Blocks the calling thread until the bytes are queued. Inside an actor or in virtual time, write asynchronously instead.</summary>
    public override void Write(byte[] buffer, int offset, int count) => WriteAsync(buffer, offset, count).GetAwaiter().GetResult();

    /// <summary>Does nothing, because written bytes are sent without delay.</summary>
    public override void Flush()
    {
    }

    /// <inheritdoc cref="Flush" />
    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc />
    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    /// <inheritdoc />
    public override void SetLength(long value) => throw new NotSupportedException();

    // The base class would make a read and a write wait for each other.

    /// <inheritdoc />
    public override IAsyncResult BeginRead(byte[] buffer, int offset, int count, AsyncCallback? callback, object? state) =>
        TaskToAsyncResult.Begin(ReadAsync(buffer, offset, count), callback, state);

    /// <inheritdoc />
    public override int EndRead(IAsyncResult asyncResult) => TaskToAsyncResult.End<int>(asyncResult);

    /// <inheritdoc />
    public override IAsyncResult BeginWrite(byte[] buffer, int offset, int count, AsyncCallback? callback, object? state) =>
        TaskToAsyncResult.Begin(WriteAsync(buffer, offset, count), callback, state);

    /// <inheritdoc />
    public override void EndWrite(IAsyncResult asyncResult) => TaskToAsyncResult.End(asyncResult);

    /// <summary>
    /// Closes the stream, and waits until the written bytes have reached the other member. It gives up if none are read for
    /// <c>services.timeout</c>. In a handler it does not wait, because the stream ends only when the handler has returned.
    /// </summary>
    /// <exception cref="IOException">Written bytes may not have arrived, and no read or write has reported that.</exception>
    [SuppressMessage("Usage", "CA2215", Justification = "The base method only calls Dispose, whose work this does.")]
    public override ValueTask DisposeAsync() => Tunnel.CloseAsync();

    /// <inheritdoc />
    protected override void Dispose(bool disposing)
    {
        Tunnel.Close();
        base.Dispose(disposing);
    }

    private static Memory<byte> Slice(byte[] buffer, int offset, int count)
    {
        ValidateBufferArguments(buffer, offset, count);
        return buffer.AsMemory(offset, count);
    }
}
