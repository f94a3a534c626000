using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>Checks that no peer without the key of a private network has a link in it or receives its messages.</summary>
internal sealed class OnlyKeyHoldersRead(SimulatedWorld world, Findings findings, MessageLedger ledger, NetworkName network)
    : Checker(world, findings)
{
    private readonly HashSet<Participant> _holders = [];

    /// <summary>Marks a peer as a key holder.</summary>
    public void Admit(Participant peer) => _holders.Add(peer);

    /// <summary>Marks a peer as no longer holding the key.</summary>
    public void Exclude(Participant peer) => _holders.Remove(peer);

    public override void LinkOpened(TappedLink link)
    {
        if (link.Network == network && !(_holders.Contains(link.Owner) && _holders.Contains(link.RemotePeer)))
            Report($"link {link.Owner.Id} {link.RemotePeer.Id}", $"{link.Owner.Id} and {link.RemotePeer.Id} are linked, but at least one lacks the key");
    }

    public override void Delivered(Participant peer, string text, int hops)
    {
        if (ledger.TryFind(text, out TrackedBroadcast sent) && sent.Active == network && _holders.Contains(sent.Sender) && !_holders.Contains(peer))
            Report($"heard {peer.Id}", $"{peer.Id} has no key, but received message #{sent.Number} of {sent.Sender.Id}");
    }
}
