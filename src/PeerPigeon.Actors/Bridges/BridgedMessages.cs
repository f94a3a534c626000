using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Bridges;

/// <summary>Decides which bridged messages are delivered, and drops duplicates (docs/browsers/bridges.md).</summary>
internal sealed class BridgedMessages(MeshContext mesh, IMeshClock clock)
{
    private readonly BridgeAdmission _admission = mesh.Settings.Bridge.Admission(mesh.Self, clock.Now);

    /// <summary>Whether the bridge rules allow a message to be delivered. A rejected message is counted as a drop.</summary>
    /// <param name="frame">The frame that carries it.</param>
    /// <param name="isVerified">Whether its signature is valid.</param>
    /// <param name="trail">The message's path over bridges; null if it was not bridged.</param>
    public bool Admit(GossipFrame frame, bool isVerified, out BridgeTrail? trail)
    {
        trail = null;
        if (frame.Bridge.IsAbsent)
            return true;
        BridgeAdmittance admittance = _admission.Judge(frame, isVerified, clock.Now, clock.UtcNow, out trail);
        if (admittance == BridgeAdmittance.Admitted)
            return true;
        mesh.Counters.Drop(admittance switch
        {
            BridgeAdmittance.Off => DropReason.BridgedOff,
            BridgeAdmittance.NotGranted => DropReason.BridgedNotGranted,
            BridgeAdmittance.Repeated => DropReason.BridgedRepeated,
            _ => DropReason.BridgedMalformed,
        });
        return false;
    }

    /// <summary>Converts a bridge trail to its public form.</summary>
    public static MeshBridged? Describe(BridgeTrail? trail) =>
        trail is null ? null : new(trail.Origin, trail.Network, trail.Message.ToString(), trail.Proven, trail.Bridges);
}
