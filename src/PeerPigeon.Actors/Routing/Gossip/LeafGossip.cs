using System.Collections.Immutable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>
/// Lazy gossip with the leaves of a server. A leaf forwards nothing, so it is in no tree: it advertises only its own frames, and prunes the origins
/// that its other uplink delivers.
/// </summary>
internal sealed class LeafGossip(GossipRules rules, KeptFrames kept, SeenFrames seen, IdAdvertiser ids)
{
    /// <returns>False if the notice is handled as for any other neighbour.</returns>
    public bool TryHandle(Neighbour leaf, LinkControl notice)
    {
        switch (notice)
        {
            case LinkControl.Have have:
                OnHave(leaf, have.Ids);
                return true;
            case LinkControl.Prune prune:
                if (leaf.PrunedOrigins.Count >= rules.Origins)
                    leaf.PrunedOrigins.Clear();
                leaf.PrunedOrigins.Add(prune.Origin);
                return true;
            case LinkControl.Graft graft:
                leaf.PrunedOrigins.Remove(graft.Origin);
                return true;
            default:
                return notice is LinkControl.DontWant;
        }
    }

    // The leaf repeats an id until it is confirmed, which also repeats a lost request.
    private void OnHave(Neighbour leaf, ImmutableArray<FrameId> advertised)
    {
        foreach (KeptFrame frame in advertised.Select(kept.Find).OfType<KeptFrame>().Where(frame => leaf.Receives(frame.Subtype)))
            ids.Add(leaf, frame);
        if (advertised.RemoveAll(seen.Contains) is { IsEmpty: false } missing)
            leaf.SendControl(new LinkControl.Want(missing, Grafts: false));
    }
}
