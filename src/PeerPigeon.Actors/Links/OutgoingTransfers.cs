using System.Threading.Channels;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Legacy;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.RemotePeerProtocol;

namespace PeerPigeon.Actors.Links;

/// <summary>Sends the transfers (resumable streams) of one link, interleaving their chunks round-robin.</summary>
/// <param name="settings">How many may go out at once.</param>
/// <param name="output">Takes the frames.</param>
/// <param name="self">Takes the blocks of a transfer.</param>
/// <param name="clock">Schedules the check for stalled transfers.</param>
/// <param name="released">Called once for each open request, when it is refused or its transfer ends on this link.</param>
internal sealed class OutgoingTransfers(
    StreamSettings settings, RemoteEnd remote, LinkOutput output, IActorRef self, IActorClock clock, Action released)
{
    // Senders keep unread bytes, also after their calls have completed.
    private const long MaxUnreadBytes = 64 << 20;
    private const int MaxTransfers = 1024;

    private readonly Dictionary<string, Outgoing> _open = new(StringComparer.Ordinal);
    private readonly Queue<Outgoing> _ready = [];

    public void Open(LinkControl.TransferOpen open, IActorRef asker)
    {
        if (Refusal() is { } refused)
        {
            asker.Tell(refused);
            released();
            return;
        }

        var transfer = new Outgoing(open.Id) { ChangedAt = clock.Now };
        _open[open.Id] = transfer;
        output.SendControl(open);
        output.OnFileOpened();
        if (!clock.IsRunning("transfers"))
            clock.Every("transfers", settings.ResumeTimeout / 10, AbortStalled);
        asker.Tell(new StreamTaken(open.Id, self, Task.FromResult("")) { Status = transfer.Updates.Reader, Network = remote.Network });
    }

    public void Send(TransferProtocol.SendBlock block)
    {
        if (!_open.TryGetValue(block.Id, out Outgoing? transfer))
            return;
        for (var at = 0; at < block.Bytes.Length; at += block.ChunkBytes)
            transfer.Chunks.Enqueue((block.Offset + at, block.Bytes.Slice(at, Math.Min(block.ChunkBytes, block.Bytes.Length - at))));
        Schedule(transfer);
    }

    public void Finish(LinkControl.Transfer frame)
    {
        if (!_open.TryGetValue(frame.Id, out Outgoing? transfer))
            return;
        if (frame is LinkControl.TransferEnd end)
        {
            transfer.End = end;
            Schedule(transfer);
            return;
        }

        output.SendControl(frame);
        Update(transfer, transfer.Status with { Failure = "aborted" });
    }

    /// <summary>Handles a frame from the receiver.</summary>
    /// <returns>False if it is about none of these transfers.</returns>
    public bool TryTake(LinkControl.Transfer frame)
    {
        if (!_open.TryGetValue(frame.Id, out Outgoing? transfer))
            return false;
        TransferStatus status = transfer.Status;
        Update(transfer, frame switch
        {
            LinkControl.TransferAccept accept => status with { Accept = status.Accept ?? accept },
            LinkControl.TransferAck ack => status with { Read = Math.Max(status.Read, ack.Offset) },
            LinkControl.TransferDone done => status with { Done = done },
            LinkControl.TransferAbort abort => status with { Failure = $"the receiver refused it: {abort.Reason}" },
            _ => status,
        });
        Pump();
        return true;
    }

    /// <summary>The link ended.</summary>
    public void BreakAll(LinkEnding ending)
    {
        foreach (Outgoing transfer in _open.Values.ToArray())
            Update(transfer, transfer.Status with { Lost = ending });
        _ready.Clear();
    }

    /// <summary>Sends queued chunks while the link has room.</summary>
    public void Pump()
    {
        if (_ready.Count == 0 || _open.Values.Where(open => open.Status.IsFlushed).Sum(open => open.UnreadBytes) > MaxUnreadBytes)
            return;
        while (_ready.TryPeek(out Outgoing? transfer) && (transfer.Status.IsOver || TrySendNext(transfer)))
        {
            _ready.Dequeue();
            transfer.IsScheduled = !transfer.Status.IsOver && (transfer.Chunks.Count > 0 || transfer.End is not null);
            if (transfer.IsScheduled)
                _ready.Enqueue(transfer);
        }
    }

    private MeshProtocol.Refused? Refusal() =>
        remote.Link is null || !remote.SupportsTransfers ? NetworkProtocol.NoLinkTo(remote.Id)
        : _open.Values.Count(open => !open.Status.IsFlushed) >= settings.Outgoing ? OutgoingStreams.Busy(settings, remote.Id)
        : _open.Count >= MaxTransfers ? new(MeshErrors.Busy, $"peer {remote.Id} has not read the last {MaxTransfers} streams yet; send more slowly")
        : null;

    private void Schedule(Outgoing transfer)
    {
        if (!transfer.IsScheduled)
            _ready.Enqueue(transfer);
        transfer.IsScheduled = true;
        Pump();
    }

    private bool TrySendNext(Outgoing transfer)
    {
        if (transfer.Chunks.TryPeek(out (long Offset, ReadOnlyMemory<byte> Bytes) chunk))
        {
            long offset = chunk.Offset + transfer.SentOfChunk;
            ReadOnlyMemory<byte> rest = chunk.Bytes[transfer.SentOfChunk..];
            ReadOnlyMemory<byte> part = rest[..Math.Min(rest.Length, output.ChunkBytes)];
            if (output.SendChunk(new LinkControl.TransferData(transfer.Id, offset).Encode(), part) != SendOutcome.Sent)
                return false;
            transfer.SentOfChunk = part.Length < rest.Length ? transfer.SentOfChunk + part.Length : 0;
            if (transfer.SentOfChunk == 0)
                transfer.Chunks.Dequeue();

            transfer.FirstOffset ??= offset;
            Update(transfer, transfer.Status with { Taken = offset + part.Length });
        }
        else if (transfer.End is { } end)
        {
            output.SendControl(end);
            transfer.End = null;
            Update(transfer, transfer.Status with { Taken = end.Size, IsFlushed = true });
        }

        return true;
    }

    private void Update(Outgoing transfer, TransferStatus status)
    {
        if (status == transfer.Status)
            return;
        transfer.Status = status;
        transfer.ChangedAt = clock.Now;
        transfer.Updates.Writer.TryWrite(status);
        if (!status.IsOver)
            return;
        transfer.Chunks.Clear();
        _open.Remove(transfer.Id);
        released();
        if (_open.Count == 0)
            clock.Cancel("transfers");
    }

    // A transfer that waits for its own source is not stalled.
    private void AbortStalled()
    {
        string reason = $"the receiver acknowledged nothing for {settings.ResumeTimeout.TotalSeconds} s (stream.resume-timeout)";
        MonotonicTime limit = clock.Now - settings.ResumeTimeout;
        foreach (Outgoing transfer in _open.Values.Where(open => open.AwaitsReceiver && open.ChangedAt <= limit).ToArray())
        {
            output.SendControl(new LinkControl.TransferAbort(transfer.Id, reason));
            Update(transfer, transfer.Status with { Failure = reason });
        }

        Pump();
    }

    private sealed class Outgoing(string id)
    {
        public string Id => id;

        /// <summary>Each status includes those before it, so only the latest is kept.</summary>
        public Channel<TransferStatus> Updates { get; } =
            Channel.CreateBounded<TransferStatus>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });

        /// <summary>Bounded by the sender's window.</summary>
        public Queue<(long Offset, ReadOnlyMemory<byte> Bytes)> Chunks { get; } = [];

        /// <summary>Bytes of the first chunk that the link has taken. A slow link takes a chunk in parts.</summary>
        public int SentOfChunk { get; set; }

        public TransferStatus Status { get; set; } = new();

        public LinkControl.TransferEnd? End { get; set; }

        public long? FirstOffset { get; set; }

        public bool IsScheduled { get; set; }

        public MonotonicTime ChangedAt { get; set; }

        public long UnreadBytes => Math.Max(0, Status.Taken - Math.Max(Status.Read, FirstOffset ?? Status.Taken));

        public bool AwaitsReceiver => Status is { Accept: null } or { IsFlushed: true } || UnreadBytes > 0 || IsScheduled;
    }
}
