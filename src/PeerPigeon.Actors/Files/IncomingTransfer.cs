using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Links;
using PeerPigeon.Actors.Members;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Files;

/// <summary>The state of one incoming transfer, kept from its opening until the sender can no longer ask for its result.</summary>
/// <param name="stream">What the application reads.</param>
/// <param name="reader">The reader's side of it.</param>
/// <param name="now">When it was opened.</param>
internal sealed class IncomingTransfer(MeshStream stream, TransferReader reader, MonotonicTime now)
{
    private long _acknowledged;
    private long _activity;
    private MonotonicTime _activeAt = now;

    public MeshStream Stream => stream;

    /// <summary>Whether the sender would wait for this peer to restart, and then send it again.</summary>
    public bool IsRestartable => reader.IsRestartable;

    /// <summary>Recognises a successor of the sender; null if it can have none.</summary>
    public SuccessorWatch? SuccessorWatch { get; init; }

    /// <summary>The actor of the link that brings it; null while there is none.</summary>
    public IActorRef? Link { get; private set; }

    /// <summary>When it last lost its link, arrived whole, was read after that, or ended.</summary>
    public MonotonicTime ChangedAt { get; private set; } = now;

    /// <summary>The start offset that the application requested; null until it has chosen one.</summary>
    public LinkControl.TransferAccept? Accept { get; private set; }

    /// <summary>The offset of the next byte; null before the first.</summary>
    public long? Received { get; private set; }

    /// <summary>Whether all of it has arrived.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>The confirmation, or the refusal.</summary>
    public LinkControl.Transfer? Result { get; private set; }

    public bool IsArriving => !IsComplete && Result is null;

    /// <summary>Whether the sender's call is waiting for the <see cref="Result"/>.</summary>
    public bool NeedsConfirmation => reader.HasChecksum && Result is null;

    /// <summary>Binds the transfer to a link and sends its current state to the sender.</summary>
    public void Attach(IActorRef link)
    {
        Link = link;
        _acknowledged = 0;
        if ((Result ?? (Received is { } offset ? new LinkControl.TransferAccept(stream.Id, offset, Sha256: null) : Accept)) is { } state)
            Send(state);
    }

    public void Detach(MonotonicTime at)
    {
        Link = null;
        ChangedAt = at;
    }

    /// <summary>Applies a frame from the application's reader and forwards it to the sender.</summary>
    public void OnReader(LinkControl.Transfer frame, MonotonicTime at)
    {
        if (Result is not null)
            return;
        switch (frame)
        {
            case LinkControl.TransferAccept accept:
                Accept = accept;
                break;
            case LinkControl.TransferAck ack:
                _acknowledged = ack.Offset;
                break;
            case LinkControl.TransferAbort abort:
                Fail(abort.Reason, at);
                return;
            default:
                Result = frame;
                ChangedAt = at;
                break;
        }

        Send(frame);
    }

    /// <summary>Advances the expected offset past the received bytes.</summary>
    /// <returns>False if the offset is not the expected one.</returns>
    public bool TryAdvance(long offset, int bytes)
    {
        if (Received is { } due ? offset != due : Accept is null || (offset != 0 && offset != Accept.Offset))
            return false;
        reader.Begin(offset);
        Received = offset + bytes;
        return true;
    }

    public void Complete(string? sha256, MonotonicTime at)
    {
        IsComplete = true;
        ChangedAt = at;
        reader.Sha256 = sha256;
        stream.Complete();
    }

    /// <summary>Aborts the transfer, discards unread data and notifies the sender.</summary>
    public void Fail(string reason, MonotonicTime at)
    {
        if (Result is not null)
            return;
        Result = new LinkControl.TransferAbort(stream.Id, reason);
        ChangedAt = at;
        stream.Break(reason);
        stream.Abandon(reason);
        Send(Result);
    }

    /// <summary>Fails the sender's call. What has arrived whole can still be read.</summary>
    public void Dismiss(string reason, MonotonicTime at)
    {
        if (IsArriving)
            Fail(reason, at);
        else if (NeedsConfirmation)
            Send(new LinkControl.TransferAbort(stream.Id, reason));
    }

    /// <summary>Acknowledges the bytes that a slow reader has read since the last acknowledgement.</summary>
    /// <returns>How long the application has kept it waiting.</returns>
    public TimeSpan Tick(MonotonicTime at)
    {
        long read = stream.BytesRead;
        if (read > 0 && reader.Start + read > _acknowledged)
        {
            _acknowledged = reader.Start + read;
            Send(new LinkControl.TransferAck(stream.Id, _acknowledged));
        }

        if (IsComplete && read + reader.Activity != _activity)
            ChangedAt = at;
        bool isWaiting = Accept is null || stream.BytesReceived > read;
        if (!isWaiting || read + reader.Activity != _activity)
        {
            _activity = read + reader.Activity;
            _activeAt = at;
        }

        return at - _activeAt;
    }

    private void Send(LinkControl.Transfer frame) => Link?.Tell(new TransferProtocol.Reply(frame));
}
