using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Documents;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Common.CallLimits;

namespace PeerPigeon.Actors.Mesh;

/// <summary>Chooses the <see cref="CallLimits"/> of each command.</summary>
internal static class CommandLimits
{
    /// <returns>Null for local work, and for a call that needs no limit beside its own deadline.</returns>
    public static CallLimits? Of(MeshProtocol.ICommand command, MeshView view) => command switch
    {
        MeshProtocol.SendBroadcast { Options.Track: not null } or MeshProtocol.SendStream => OpenEnded,
        MeshProtocol.SendBroadcast => NeedsLink,
        MeshProtocol.SendJson direct => OfDirectMessage(direct.To, view),
        MeshProtocol.UseDht or MeshProtocol.ListNetworks => MayNeedLink,
        MeshProtocol.UseStorage { Command: StorageProtocol.AwaitCatchUp or StorageProtocol.AwaitCopies } => MayNeedLink,
        _ => null,
    };

    // A message to a peer that is not there only waits for it to appear.
    private static CallLimits OfDirectMessage(PeerId to, MeshView view) => new(TimeSpan.Zero, GracePeriod) { HasAdvanced = () => view.MayReach(to) };
}
