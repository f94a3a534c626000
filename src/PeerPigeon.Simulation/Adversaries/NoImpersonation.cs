using System.Globalization;
using PeerPigeon.Actors;

namespace PeerPigeon.Simulation;

/// <summary>
/// Checks that a peer that knows a member's key accepts no message or link in that member's name without proof of the key, and that no message is
/// marked encrypted or direct only because its sender claims so.
/// </summary>
internal sealed class NoImpersonation(SimulatedWorld world, Findings findings, IReadOnlyList<SimulatedPeer> honest) : Checker(world, findings)
{
    public override void MessageReceived(SimulatedPeer peer, MeshMessage message)
    {
        string text = Convert.ToString(message.Content, CultureInfo.InvariantCulture) ?? "";
        if (text.StartsWith(Adversary.Impersonated, StringComparison.Ordinal) && (message.Verified || KnowsKey(peer, message.From)))
            Report($"delivered {peer.Id}", $"{peer.Id} delivered '{text}' in the name of {message.From} (verified: {message.Verified})");
        if (text.StartsWith(Adversary.Mislabelled, StringComparison.Ordinal) && (message.Encrypted || message.Direct))
            Report($"labelled {peer.Id}", $"{peer.Id} delivered the plaintext broadcast '{text}' as {(message.Direct ? "direct" : "encrypted")}");
    }

    public override void Sample(DateTimeOffset now)
    {
        foreach (SimulatedPeer peer in honest)
        {
            foreach (MeshPeer link in peer.Mesh.GetPeers().Where(link => !link.IsProven && KnowsKey(peer, link.PeerId)))
                Report($"linked {peer.Id}", $"{peer.Id} has a link to {link.PeerId}, which did not prove the key that is known for this id");
        }
    }

    private static bool KnowsKey(SimulatedPeer peer, Protocol.PeerId id) =>
        peer.Mesh.GetMembers().Members.Any(member => member.Verified && member.PeerId.SameBytes(id));
}
