using System.Security.Cryptography;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Legacy;
using PeerPigeon.Actors.Links;
using PeerPigeon.Actors.Members;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.RemotePeerProtocol;

namespace PeerPigeon.Actors.Files;

/// <summary>Sends one transfer, resuming it on a new link whenever its link ends.</summary>
/// <remarks>
/// A <i>transfer</i> is a file or other content that goes in one direction over a link with its receiver, in order and with a checksum.
/// What the receiver has not read yet is kept, so any source can resume on a new link. One that can seek also resumes with a receiver that has
/// restarted. Unless the caller waits for the confirmation, its call completes when a link has taken everything, and the rest runs without it.
/// </remarks>
/// <param name="context">The clock and the limits.</param>
/// <param name="open">Describes the transfer.</param>
/// <param name="progress">Receives the number of bytes that the link has accepted.</param>
/// <param name="isReplaced">Whether the receiver has restarted with a new id.</param>
/// <param name="reopen">Asks for a link in a network.</param>
internal sealed class TransferSender(
    StreamContext context, PeerId to, LinkControl.TransferOpen open, StreamSource source, IProgress<StreamProgress>? progress,
    Func<bool> isReplaced, Func<NetworkName, LinkControl.TransferOpen, CancellationToken, Task<StreamTaken>> reopen)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    // A receiver that has never answered is more likely gone than cut off.
    private static readonly TimeSpan FirstContactTimeout = TimeSpan.FromSeconds(15);

    private readonly TaskCompletionSource<SentStream> _result = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Queue<(long Offset, ReadOnlyMemory<byte> Bytes)> _unread = [];
    private TransferStatus _status = new();
    private LinkControl.TransferAccept? _lastOffer;
    private long _produced;
    private long _reported;
    private bool _isExhausted;
    private bool _hasAnswered;

    /// <summary>Raised when the transfer no longer counts against <c>stream.outgoing</c>.</summary>
    public event Action? Flushed;

    /// <summary>Completes the caller's call.</summary>
    public Task<SentStream> Result => _result.Task;

    private long FirstKept => _unread.TryPeek(out (long Offset, ReadOnlyMemory<byte> Bytes) first) ? first.Offset : _produced;

    // The caller may dispose its source once its call has completed.
    private bool CanRestart => open.IsRestartable && !Result.IsCompleted;

    /// <summary>Sends until the transfer is confirmed or has failed. Never throws.</summary>
    /// <param name="link">The first link.</param>
    /// <param name="ending">Cancelled when the mesh ends.</param>
    /// <param name="cancellationToken">Aborts the transfer until the caller's call has completed.</param>
    public async Task RunAsync(StreamTaken link, CancellationToken ending, CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ending);
        await using CancellationTokenRegistration callerRegistration = cancellationToken.UnsafeRegister(_ => CancelUnlessCompleted(stop), null);
        using IncrementalHash hash = Checksums.Create();
        try
        {
            await SendAsync(link, hash, isResumed: false, stop.Token);
            while (_status.Lost is { } lost)
            {
                link = await ReopenAsync(link.Network, lost, stop.Token);
                await SendAsync(link, hash, isResumed: true, stop.Token);
            }

            string? sha256 = open.HasChecksum ? Checksums.Of(hash) : null;
            if (_status.Done is not { } done)
                throw Failed(_status.Failure!);
            if (!_isExhausted || done.Sha256 != sha256)
                throw Failed("the receiver confirmed content that differs from what was sent");
            _result.TrySetResult(new SentStream(open.Id, _produced) { IsConfirmed = open.HasChecksum, Sha256 = sha256 });
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            if (_result.TrySetCanceled(cancellationToken.IsCancellationRequested ? cancellationToken : ending))
                Abort(link, LegacyStreamSender.Cancelled);
            else if (_status.Lost is not null)
                MeshLog.StreamLost.To(context.Log, open.Id, to, "its link ended, and this peer stopped before it could resume");
        }
        catch (Exception error)
        {
            Abort(link, "an error occurred at the sender");
            if (!_result.TrySetException(error))
                MeshLog.StreamLost.To(context.Log, open.Id, to, error.Message);
        }
    }

    private void CancelUnlessCompleted(CancellationTokenSource stop)
    {
        if (!Result.IsCompleted)
            stop.Cancel();
    }

    private void Abort(StreamTaken link, string reason) =>
        link.Peer.Tell(new TransferProtocol.Finish(new LinkControl.TransferAbort(open.Id, reason)), ActorRefs.NoSender);

    private async Task SendAsync(StreamTaken link, IncrementalHash hash, bool isResumed, CancellationToken stop)
    {
        _status = new();
        if (isResumed || open.IsRestartable)
            await ResumeAsync(link, hash, stop);
        while (!_status.IsOver && !_isExhausted)
        {
            if (link.Status!.TryRead(out TransferStatus? status))
                Apply(status);
            else if (_produced - FirstKept + source.BlockBytes > LinkControl.Transfer.WindowBytes)
                Apply(await link.Status.ReadAsync(stop));
            else
                Produce(link, hash, await source.ReadAsync(source.BlockBytes, stop));
        }

        var end = new LinkControl.TransferEnd(open.Id, _produced, open.HasChecksum ? Checksums.Of(hash) : null);
        if (!_status.IsOver)
        {
            source.ThrowIfTruncated(_produced);
            link.Peer.Tell(new TransferProtocol.Finish(end), ActorRefs.NoSender);
        }

        while (!_status.IsOver)
            Apply(await link.Status!.ReadAsync(stop));
    }

    // Waits for the receiver's offset, and resends the buffered data after it.
    private async Task ResumeAsync(StreamTaken link, IncrementalHash hash, CancellationToken stop)
    {
        while (_status is { Accept: null, IsOver: false })
            Apply(await link.Status!.ReadAsync(stop));
        if (_status is not { Accept: { } accept, IsOver: false })
            return;

        // An offer is repeated if the link ended before any data arrived.
        long offset = accept == _lastOffer && !CanRestart ? FirstKept
            : accept.Sha256 is null && accept.Offset >= FirstKept && accept.Offset <= _produced ? accept.Offset
            : await RestartAsync(accept, hash, stop);
        foreach ((long start, ReadOnlyMemory<byte> bytes) in _unread.Where(block => block.Offset + block.Bytes.Length > offset))
            Send(link, Math.Max(start, offset), bytes[(int)Math.Max(0, offset - start)..]);
    }

    private async Task<long> RestartAsync(LinkControl.TransferAccept offer, IncrementalHash hash, CancellationToken stop)
    {
        if (!CanRestart)
            throw Failed("the receiver no longer has its beginning");
        hash.GetHashAndReset();
        long known = await Checksums.AppendAsync(hash, source.Rewind(), offer.Offset, advanced: null, stop);
        if (known != offer.Offset || Checksums.Of(hash) != offer.Sha256)
        {
            hash.GetHashAndReset();
            source.Rewind();
            known = 0;
        }

        _unread.Clear();
        _lastOffer = offer.Sha256 is null ? null : offer;
        _isExhausted = false;
        _produced = known;
        return _produced;
    }

    private void Produce(StreamTaken link, IncrementalHash hash, ReadOnlyMemory<byte> block)
    {
        _isExhausted = block.Length < source.ChunkBytes;
        if (block.IsEmpty)
            return;
        if (open.HasChecksum)
            hash.AppendData(block.Span);
        _unread.Enqueue((_produced, block));
        Send(link, _produced, block);
        _produced += block.Length;
    }

    private void Send(StreamTaken link, long offset, ReadOnlyMemory<byte> bytes) =>
        link.Peer.Tell(new TransferProtocol.SendBlock(open.Id, offset, bytes, source.ChunkBytes), ActorRefs.NoSender);

    private void Apply(TransferStatus status)
    {
        _status = status;
        _hasAnswered |= status.Accept is not null;
        // No more than the link has taken, whatever the receiver claims: the rest is still queued there.
        long read = Math.Min(status.Read, status.Taken);
        while (_unread.TryPeek(out (long Offset, ReadOnlyMemory<byte> Bytes) first) && first.Offset + first.Bytes.Length <= read)
            _unread.Dequeue();
        if (status.Taken > 0 && status.Taken != _reported && !Result.IsCompleted)
        {
            _reported = status.Taken;
            progress?.Report(new StreamProgress(_reported, open.Size));
        }

        if (status.IsFlushed)
            Flushed?.Invoke();
        if (status is { IsFlushed: true, Failure: null } && !open.HasChecksum)
            _result.TrySetResult(new SentStream(open.Id, _produced));
    }

    private async Task<StreamTaken> ReopenAsync(NetworkName network, LinkEnding lost, CancellationToken stop)
    {
        string reason = $"the link ended ({lost.Reason})";
        if (lost.LeftNetwork && !CanRestart)
            throw Failed(reason);
        TimeSpan longest = context.Settings.ResumeTimeout;
        TimeSpan timeout = _hasAnswered || longest < FirstContactTimeout ? longest : FirstContactTimeout;
        for (MonotonicTime deadline = context.Now + timeout; context.Now < deadline;)
        {
            await context.DelayAsync(RetryInterval, stop);
            if (isReplaced())
                throw Failed($"{reason}, and the receiver is gone: {SuccessorWatch.Reason}");
            try
            {
                return await reopen(network, open with { IsRestartable = CanRestart, Continues = FirstKept > 0 && !CanRestart }, stop);
            }
            catch (MeshException refused) when (refused.Code == MeshErrors.NotConnected)
            {
                throw Failed($"{reason}, and {refused.Message}");
            }
            catch (MeshException)
            {
                // The receiver cannot be reached yet.
            }
        }

        throw Failed($"{reason}, and no new link opened within {timeout.TotalSeconds} s");
    }

    private MeshException Failed(string reason) =>
        new(MeshErrors.StreamAborted, $"stream {open.Id} to {to} ended after {_reported} bytes: {reason}");
}
