using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>
/// Confirms other peers' tracked broadcasts, and limits how many confirmations are forwarded. A tracked broadcast has its own id as
/// <see cref="GossipFrame.Message"/>.
/// </summary>
/// <remarks>
/// Each member sends one signed frame back after a random delay, and each router forwards only a limited number per broadcast, so a large network
/// does not overwhelm the origin.
/// </remarks>
internal sealed class Confirmations(MeshContext mesh, OwnFrames frames, RoutedFrames routed, Random random, IActorClock clock)
{
    private readonly GossipRules _rules = mesh.Settings.Gossip;
    private readonly FrameTally _forwarded = new(mesh.Settings.Gossip.Tracked * 64);
    private int _confirming;

    /// <summary>Schedules the confirmation of a broadcast after a random delay.</summary>
    public void ConfirmSoon(GossipFrame frame, SignatureCheck signature)
    {
        // A peer without a key cannot sign, so it does not confirm. An unsigned broadcast is not confirmed either: a forged origin would receive a
        // frame from every member.
        if (mesh.Ports.Key is null || !frame.IsSigned)
            return;
        if (_confirming >= _rules.Confirmations)
        {
            mesh.Counters.Gossip.CountConfirmationShed();
            return;
        }

        if (!signature.IsVerified)
            return;
        _confirming++;
        FrameId id = frame.Id;
        PeerId origin = frame.From;
        clock.Once(("confirm", id), _rules.ConfirmWithin * random.NextDouble(), () => Confirm(id, origin));
    }

    /// <summary>Whether another member's confirmation may be forwarded to the broadcast's origin.</summary>
    public bool MayForward(GossipFrame frame)
    {
        if (frame.Message is { } id && _forwarded.Add(id) <= _rules.Confirmations)
            return true;
        mesh.Counters.Gossip.CountConfirmationShed();
        return false;
    }

    private void Confirm(FrameId id, PeerId origin)
    {
        _confirming--;
        routed.Send(frames.Make(Subtypes.Confirm, RawJson.From(new JObject()), origin, id));
    }
}
