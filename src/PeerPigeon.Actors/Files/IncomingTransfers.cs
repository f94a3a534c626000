using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Links;
using PeerPigeon.Actors.Members;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Files;

/// <summary>Receives the transfers (resumable streams from native peers) of one network, over any link.</summary>
/// <remarks>
/// A chunk is released from the link's receive window immediately, so that a slow reader does not block messages; each transfer has its own window.
/// Chunks stay in the link's window only while the total of unread data is over the buffer limit.
/// </remarks>
/// <param name="self">Receives frames from readers, from any thread.</param>
/// <param name="application">Gets new streams.</param>
/// <param name="members">Recognises a sender that has been replaced.</param>
/// <param name="clock">Schedules acknowledgements and the check for unread transfers.</param>
internal sealed class IncomingTransfers(
    MeshContext mesh, NetworkName network, IActorRef self, IActorRef application, AwaitedMembers members, IActorClock clock) : IFrameOwner
{
    private const int MaxTransfers = 4096;
    private const string IdEnds = "the receiver has stopped, and restarts with a new id because it has no state directory";

    private readonly StreamSettings _settings = mesh.Settings.Stream;
    private readonly Dictionary<(PeerIdentity From, string Id), IncomingTransfer> _transfers = [];
    private long _bufferedBytes;
    private bool _isLeaving;
    private bool _hasDismissed;
    private IActorRef? _awaitsFinish;

    /// <summary>Whether a transfer still needs this link.</summary>
    public bool Uses(IActorRef link) => _transfers.Values.Any(transfer => transfer.Result is null && link.Equals(transfer.Link));

    public void Take(TransferProtocol.FrameReceived received, IActorRef link)
    {
        IncomingTransfer? transfer = _transfers.GetValueOrDefault((received.Peer, received.Frame.Id));
        if (received.Frame is LinkControl.TransferOpen open)
        {
            if (transfer is null)
                Begin(received, open, link);
            else if (received.IsProven || !transfer.Stream.IsProven)
                transfer.Attach(link);
            return;
        }

        if (transfer is not { IsArriving: true } || !link.Equals(transfer.Link))
        {
            received.Bytes?.Release();
            return;
        }

        switch (received.Frame)
        {
            case LinkControl.TransferData data:
                Add(transfer, data.Offset, received.Bytes!);
                break;
            case LinkControl.TransferEnd when _isLeaving && transfer.NeedsConfirmation:
                break;      // the stream fails with the network, because its confirmation could no longer be sent
            case LinkControl.TransferEnd end when end.Size < transfer.Stream.TotalSize:
                Refuse(transfer, $"it ended after {end.Size} of {transfer.Stream.TotalSize} bytes");
                break;
            case LinkControl.TransferEnd end when transfer.TryAdvance(end.Size, 0):
                transfer.Complete(end.Sha256, clock.Now);
                break;
            case LinkControl.TransferEnd end:
                Refuse(transfer, $"{transfer.Received ?? 0} of {end.Size} bytes arrived");
                break;
            case LinkControl.TransferAbort abort:
                transfer.Fail($"the sender aborted it: {abort.Reason}", clock.Now);
                break;
        }
    }

    public void OnReader(TransferProtocol.FromReader message)
    {
        _transfers.GetValueOrDefault((message.Peer, message.Frame.Id))?.OnReader(message.Frame, clock.Now);
        ReportIfFinished();
    }

    /// <summary>Waits briefly for readers to confirm complete transfers, which the sender would otherwise repeat after a restart.</summary>
    public void Finish(IActorRef replyTo)
    {
        _isLeaving = true;
        _awaitsFinish = replyTo;
        clock.Once("finish", mesh.Settings.Link.LeaveTimeout / 2, ReportFinished);
        ReportIfFinished();
    }

    public void OnLinkEnded(IActorRef link, LinkEnding ending)
    {
        foreach (((PeerIdentity, string) key, IncomingTransfer transfer) in _transfers.Where(entry => link.Equals(entry.Value.Link)).ToArray())
        {
            transfer.Detach(clock.Now);
            if (!ending.LeftNetwork || !transfer.IsArriving)
                continue;
            // Remove it, so that a returning sender can start over.
            transfer.Fail($"the link ended ({ending.Reason})", clock.Now);
            _transfers.Remove(key);
        }
    }

    /// <summary>Fails the open transfers because the network is stopping. Complete ones can still be read.</summary>
    public void BreakAll(string reason)
    {
        foreach (IncomingTransfer transfer in _transfers.Values)
            transfer.Stream.Break(reason);
    }

    void IFrameOwner.OnReleased(InboundFrame frame) => Interlocked.Add(ref _bufferedBytes, -LinkCost.Of(frame.Payload.Length));

    private void ReportIfFinished()
    {
        if (_awaitsFinish is not null && !_transfers.Values.Any(AwaitsReader))
            ReportFinished();

        static bool AwaitsReader(IncomingTransfer transfer) => transfer is { IsComplete: true, NeedsConfirmation: true, Link: not null };
    }

    private void ReportFinished()
    {
        if (mesh.IsIdEnding())
            DismissAll();
        _awaitsFinish?.Tell(new TransferProtocol.IncomingFinished());
        _awaitsFinish = null;
    }

    // The goodbye does not show whether this peer can return, so these senders would wait for it until stream.resume-timeout.
    private void DismissAll()
    {
        _hasDismissed = true;
        foreach (IncomingTransfer transfer in _transfers.Values.Where(transfer => transfer.IsRestartable))
            transfer.Dismiss(IdEnds, clock.Now);
    }

    private void Begin(TransferProtocol.FrameReceived received, LinkControl.TransferOpen open, IActorRef link)
    {
        if (FaultOf(received.Peer, open) is { } fault)
        {
            mesh.Counters.Drop(DropReason.StreamRefused);
            link.Tell(new TransferProtocol.Reply(new LinkControl.TransferAbort(open.Id, fault)));
            return;
        }

        void Tell(LinkControl.Transfer frame) => self.Tell(new TransferProtocol.FromReader(received.Peer, frame), ActorRefs.NoSender);
        var reader = new TransferReader(open, Tell);
        var init = new StreamFrame.Init(open.Id, open.Name is null ? "binary" : "file", 0)
        {
            FileName = open.Name, MimeType = open.MimeType, TotalSize = open.Size,
        };
        var stream = new MeshStream(received.Peer, network, init, reason => Tell(new LinkControl.TransferAbort(open.Id, reason)), reader)
        {
            IsProven = received.IsProven,
        };
        IncomingTransfer transfer = new(stream, reader, clock.Now) { SuccessorWatch = members.Watch(received.Peer) };
        _transfers[(received.Peer, open.Id)] = transfer;
        transfer.Attach(link);
        if (!open.IsRestartable)
            transfer.OnReader(new LinkControl.TransferAccept(open.Id, 0, Sha256: null), clock.Now);
        if (!clock.IsRunning("transfers"))
            clock.Every("transfers", TimeSpan.FromSeconds(1), Tick);
        application.Tell(new NetworkProtocol.StreamArrived(stream));
    }

    private string? FaultOf(PeerId from, LinkControl.TransferOpen open) =>
        open.Continues ? "it no longer has the beginning of this stream"
        : _hasDismissed && open.IsRestartable ? IdEnds
        : open.Size > _settings.MaxBytes ? $"{open.Size} bytes exceed stream.max-bytes ({_settings.MaxBytes})"
        : _transfers.Values.Count(other => other is { IsArriving: true, Link: not null } && other.Stream.From == from) >= _settings.Incoming
            ? $"{_settings.Incoming} streams (stream.incoming) are already in progress"
        : !TryMakeRoom() ? $"{MaxTransfers} streams are already waiting to be read"
        : null;

    private bool TryMakeRoom()
    {
        if (_transfers.Count < MaxTransfers)
            return true;
        foreach ((PeerIdentity, string) key in _transfers.Where(entry => entry.Value.Result is not null).Select(entry => entry.Key).ToArray())
            _transfers.Remove(key);
        return _transfers.Count < MaxTransfers;
    }

    private void Add(IncomingTransfer transfer, long offset, InboundFrame bytes)
    {
        int length = bytes.Payload.Length;
        string? fault = offset + length > _settings.MaxBytes ? $"more than stream.max-bytes ({_settings.MaxBytes})"
            : !transfer.TryAdvance(offset, length) ? $"data arrived at offset {offset}, but offset {transfer.Received ?? 0} was expected"
            : null;
        if (fault is not null)
        {
            bytes.Release();
            Refuse(transfer, fault);
        }
        else if (Interlocked.Read(ref _bufferedBytes) >= mesh.Settings.Memory.BufferBytes)
        {
            transfer.Stream.Add(bytes);
        }
        else
        {
            Interlocked.Add(ref _bufferedBytes, LinkCost.Of(length));
            transfer.Stream.Add(new InboundFrame(bytes.Payload, isBinary: true, owner: this));
            bytes.Release();
        }
    }

    private void Refuse(IncomingTransfer transfer, string reason)
    {
        mesh.Counters.Drop(DropReason.StreamRefused);
        transfer.Fail(reason, clock.Now);
    }

    private static bool IsFinished(IncomingTransfer transfer) =>
        !transfer.IsArriving && (transfer.Result is not null || transfer.Stream.BytesRead == transfer.Stream.BytesReceived);

    private void Tick()
    {
        MonotonicTime now = clock.Now;
        foreach (((PeerIdentity, string) key, IncomingTransfer transfer) in _transfers.ToArray())
        {
            bool isUnread = transfer.Result is null && transfer.Tick(now) >= _settings.ReadTimeout;
            bool isOld = now - transfer.ChangedAt >= _settings.ResumeTimeout;
            bool awaitsSender = transfer is { IsArriving: true, Link: null };
            if (isUnread)
                Refuse(transfer, $"nothing was read for {_settings.ReadTimeout.TotalSeconds} s (stream.patience)");
            else if (awaitsSender && members.IsReplaced(transfer.SuccessorWatch))
                transfer.Fail($"the link ended, and the sender is gone: {SuccessorWatch.Reason}", now);
            else if (awaitsSender && isOld)
                transfer.Fail($"the link ended, and the sender did not resume within {_settings.ResumeTimeout.TotalSeconds} s", now);
            else if (isOld && IsFinished(transfer))
                _transfers.Remove(key);
        }

        if (_transfers.Count == 0)
            clock.Cancel("transfers");
    }
}
