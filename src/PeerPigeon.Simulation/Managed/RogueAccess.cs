using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>The checks of a member whose software was modified to ignore the policy and its own removal.</summary>
internal sealed class RogueAccess(ManagedNetwork network) : RosterAccess(network)
{
    public override RevocationProof? OwnRemoval => null;

    public override bool Allows(PeerId member, Permission permission, string subject) => true;

    public override MeshException? Deny(PeerId member, Permission permission, string subject) => null;

    public override MeshException? DenyPattern(Permission permission, string pattern, ReceiveOptions options) => null;
}
