using Akka.Event;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Links;

/// <summary>Messages about transfers: streams between native peers, which outlive a link (docs/internals/protocol.md, "Streams").</summary>
internal static class TransferProtocol
{
    /// <summary>To the actor of a link: queue these bytes of an outgoing transfer.</summary>
    public sealed record SendBlock(string Id, long Offset, ReadOnlyMemory<byte> Bytes, int ChunkBytes) : IDeadLetterSuppression;

    /// <summary>To the actor of a link: an outgoing transfer ends, behind its blocks, or is aborted at once.</summary>
    public sealed record Finish(LinkControl.Transfer Frame) : IDeadLetterSuppression;

    /// <summary>To the actor of a link: send this frame about an incoming transfer.</summary>
    public sealed record Reply(LinkControl.Transfer Frame) : IDeadLetterSuppression;

    /// <summary>From the actor of a link: a frame of an incoming transfer arrived.</summary>
    /// <param name="IsProven">Whether it proved its id on that link.</param>
    /// <param name="Bytes">The binary frame of <see cref="LinkControl.TransferData"/>.</param>
    public sealed record FrameReceived(PeerId Peer, bool IsProven, LinkControl.Transfer Frame, InboundFrame? Bytes) : IDeadLetterSuppression;

    /// <summary>From the actor of a link that brought such frames: the link ended.</summary>
    public sealed record LinkEnded(LinkEnding Ending) : IDeadLetterSuppression;

    /// <summary>From the actor of a link: it is done with one stream that it was asked to open.</summary>
    public sealed record Released : IDeadLetterSuppression;

    /// <summary>From the reader of an incoming transfer.</summary>
    /// <param name="Frame">The frame to send to the sender.</param>
    public sealed record FromReader(PeerId Peer, LinkControl.Transfer Frame) : IDeadLetterSuppression;

    /// <summary>The network is being left. Answered with <see cref="IncomingFinished"/> when the last confirmations are queued.</summary>
    public sealed record FinishIncoming : IDeadLetterSuppression;

    public sealed record IncomingFinished : IDeadLetterSuppression;
}

/// <summary>The cumulative status of an outgoing transfer on one link.</summary>
internal sealed record TransferStatus
{
    /// <summary>The receiver's answer to the opening.</summary>
    public LinkControl.TransferAccept? Accept { get; init; }

    /// <summary>The offset up to which the link has taken the content.</summary>
    public long Taken { get; init; }

    /// <summary>Whether the link has taken the end too.</summary>
    public bool IsFlushed { get; init; }

    /// <summary>The offset up to which the receiver has read.</summary>
    public long Read { get; init; }

    /// <summary>The receiver's confirmation.</summary>
    public LinkControl.TransferDone? Done { get; init; }

    /// <summary>Why the transfer cannot succeed.</summary>
    public string? Failure { get; init; }

    /// <summary>How the link ended.</summary>
    public LinkEnding? Lost { get; init; }

    public bool IsOver => Done is not null || Failure is not null || Lost is not null;
}
