using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.NetworkRouterProtocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>Sends this peer's broadcasts. Broadcasts published at about the same time are batched under one signature.</summary>
/// <remarks>
/// Verifying the signature is a receiver's largest cost per frame. Batching adds no delay: a batch holds only the publications that are already in
/// the router's mailbox.
/// </remarks>
/// <param name="mesh">Provides the counters.</param>
/// <param name="frames">Creates and signs the frames.</param>
/// <param name="gossip">Spreads the frames.</param>
/// <param name="tracked">Collects confirmations.</param>
/// <param name="backpressure">Replies to the publisher.</param>
/// <param name="encryption">Encrypts the content in a private network.</param>
/// <param name="clock">Schedules the flush behind the messages now in the mailbox.</param>
internal sealed class OwnBroadcasts(
    MeshContext mesh, OwnFrames frames, GossipRelay gossip, TrackedBroadcasts tracked, PublisherBackpressure backpressure,
    MessageEncryption encryption,
    IActorClock clock)
{
    private readonly List<UnsentBroadcast> _unsent = [];

    public void Send(PublishBroadcast command, IActorRef replyTo)
    {
        bool isTracked = command.Options.Track is not null;
        if (isTracked && tracked.Busy is { } busy)
        {
            replyTo.Tell(busy);
            return;
        }

        FrameId id = frames.NewId();
        RawJson content = encryption.SealForMembers(id, to: null, command.Content);
        GossipFrame frame = frames.Stamp(command.Subtype, content, bridge: command.Bridge, isTracked: isTracked, given: id);
        _unsent.Add(new UnsentBroadcast(frame, command.Options, replyTo));
        bool mayBeTooLarge = content.Utf8.Length > ProtocolLimits.Default.MaxFrameBytes / 2;      // only the newest frame can be discarded
        bool endsBatch = isTracked || mayBeTooLarge || _unsent.Count == SignatureTree.MostFrames;
        if (endsBatch || !frames.MayShareSignature)
            Flush();
        else if (_unsent.Count == 1)
            clock.Next(Flush);
    }

    /// <summary>Signs and sends the current batch. Must be called before a link is removed or the active network changes.</summary>
    public void Flush()
    {
        if (_unsent.Count == 0)
            return;
        UnsentBroadcast[] batch = [.. _unsent];
        _unsent.Clear();
        GossipFrame[] unsigned = [.. batch.Select(one => one.Frame)];
        GossipFrame[] signed = frames.MayShareSignature ? frames.Sign(unsigned) : [.. unsigned.Select(frame => frames.Sign([frame])[0])];
        for (var i = 0; i < batch.Length; i++)
            Send(signed[i], batch[i].Options, batch[i].ReplyTo);
    }

    private void Send(GossipFrame frame, SendOptions options, IActorRef replyTo)
    {
        if (OwnFrames.CheckSize(frame) is { } tooLarge)
        {
            frames.Discard(frame);
            replyTo.Tell(tooLarge);
            return;
        }

        gossip.Publish(frame);
        mesh.Counters.CountPublished();
        if (options.Track is { } track)
            tracked.Begin(frame.Id, replyTo, track);
        else
            backpressure.Reply(replyTo, options, new Published(frame.Id, frames.Network), NeighbourBacklog.CostOf(frame.Utf8.Length));
    }

    private sealed record UnsentBroadcast(GossipFrame Frame, SendOptions Options, IActorRef ReplyTo);
}
