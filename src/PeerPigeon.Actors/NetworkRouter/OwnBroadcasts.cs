using Akka.Actor;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.NetworkRouterProtocol;

namespace PeerPigeon.Actors;

/// <summary>Sends broadcasts of this peer. Those that come at about the same time share a signature.</summary>
/// <remarks>
/// Of all that a receiver does with a frame, the check of a signature costs most. Nothing waits for others to come: what waits in the router's
/// mailbox meanwhile goes along.
/// </remarks>
/// <param name="mesh">Counts them.</param>
/// <param name="frames">Makes their frames.</param>
/// <param name="gossip">Spreads them.</param>
/// <param name="tracked">Collects confirmations.</param>
/// <param name="answers">Tells the sender.</param>
/// <param name="secrecy">Encrypts them where the network is private.</param>
/// <param name="clock">Calls when the mailbox was looked through.</param>
internal sealed class OwnBroadcasts(
    MeshContext mesh, OwnFrames frames, GossipRelay gossip, TrackedBroadcasts tracked, PublisherAnswers answers, MessageSecrecy secrecy,
    IActorClock clock)
{
    private readonly List<Said> _unsent = [];

    public void Send(PublishBroadcast command, IActorRef asker)
    {
        bool isTracked = command.Options.Track is not null;
        if (isTracked && tracked.Busy is { } busy)
        {
            asker.Tell(busy);
            return;
        }

        FrameId id = frames.NewId();
        RawJson content = secrecy.SealForMembers(id, to: null, command.Content);
        _unsent.Add(new(frames.Stamp(command.Subtype, content, bridge: command.Bridge, isTracked: isTracked, given: id), command.Options, asker));
        bool mayBeTooLarge = content.Utf8.Length > ProtocolLimits.Default.MaxFrameBytes / 2;      // then it has to be the last one made
        if (isTracked || mayBeTooLarge || _unsent.Count == SignatureTree.MostFrames || !frames.MayShareSignature)
            Flush();
        else if (_unsent.Count == 1)
            clock.Next(Flush);
    }

    /// <summary>Sends what was taken. It goes out before anything changes of where it goes.</summary>
    public void Flush()
    {
        if (_unsent.Count == 0)
            return;
        Said[] said = [.. _unsent];
        _unsent.Clear();
        GossipFrame[] bare = [.. said.Select(one => one.Frame)];
        GossipFrame[] signed = frames.MayShareSignature ? frames.Sign(bare) : [.. bare.Select(frame => frames.Sign([frame])[0])];
        for (var i = 0; i < said.Length; i++)
            Send(signed[i], said[i].Options, said[i].Asker);
    }

    private void Send(GossipFrame frame, SendOptions options, IActorRef asker)
    {
        if (OwnFrames.RefuseSize(frame) is { } tooLarge)
        {
            frames.Discard(frame);
            asker.Tell(tooLarge);
            return;
        }

        gossip.Publish(frame);
        mesh.Counters.CountPublished();
        if (options.Track is { } track)
            tracked.Begin(frame.Id, asker, track);
        else
            answers.Give(asker, options, new Published(frame.Id, frames.Network), NeighbourBacklog.CostOf(frame.Utf8.Length));
    }

    private sealed record Said(GossipFrame Frame, SendOptions Options, IActorRef Asker);
}
