using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>Checks that no application receives a message twice, or receives its own message.</summary>
internal sealed class DeliveredOnce(SimulatedWorld world, Findings findings, MessageLedger ledger) : Checker(world, findings)
{
    public override void Delivered(Participant peer, string text, int hops)
    {
        if (!ledger.TryFind(text, out TrackedBroadcast sent))
            return;
        if (sent.Sender == peer)
            Report($"own {sent.Number}", $"message #{sent.Number} came back to its sender {peer.Id}");
        else if (!sent.ReachedIncarnations.Add(peer.Incarnation))
            Report($"twice {sent.Number} {peer.Id}", $"message #{sent.Number} of {sent.Sender.Id} reached {peer.Id} twice");
        sent.Reached.Add(peer.Id);
        // Encrypted messages cannot be recognized on links.
        if (sent.Active.IsPrivate)
            sent.SeenIn ??= peer.Active;
    }

    /// <summary>Checks that messages sent without faults reached every expected recipient that is still present.</summary>
    public void CheckReached(IEnumerable<TrackedBroadcast> broadcasts)
    {
        foreach (TrackedBroadcast sent in broadcasts)
        {
            foreach ((Participant peer, int incarnation) in sent.Audience)
            {
                if (peer.Incarnation == incarnation && peer.IsUp && peer.Active == sent.Active && !sent.ReachedIncarnations.Contains(incarnation))
                    Report(
                        $"missed {sent.Number} {peer.Id}",
                        $"message #{sent.Number} of {sent.Sender.Id} in '{sent.Active}' never reached {peer.Id}");
            }
        }
    }
}

/// <summary>Checks that a message goes out in only one network: the one that was active when it was sent, unless it may be carried over.</summary>
internal sealed class NeverBothNetworks(SimulatedWorld world, Findings findings, MessageLedger ledger) : Checker(world, findings)
{
    public override void LinkSent(in ObservedFrame observed)
    {
        if (observed.IsBinary || !ledger.TryFind(observed.Payload.Span, out TrackedBroadcast sent))
            return;
        if (sent.SeenIn is null)
        {
            sent.SeenIn = observed.Network;
            if (observed.Network != sent.Active && !sent.Carry)
                Report($"bound {sent.Number}", $"message #{sent.Number} of {sent.Sender.Id} was accepted in '{sent.Active}', but sent in '{observed.Network}'");
        }
        else if (sent.SeenIn != observed.Network)
            Report($"both {sent.Number}", $"message #{sent.Number} of {sent.Sender.Id} was sent in both '{sent.SeenIn}' and '{observed.Network}'");
    }

    public override void StatusChanged(SimulatedPeer peer, Actors.MeshStatusChanged change)
    {
        NetworkName active = change.Status.NetworkName;
        if (active != peer.Home && active != NetworkName.Global)
            Report($"third {peer.Id}", $"{peer.Id} of '{peer.Home}' is active in '{active}'");
    }
}
