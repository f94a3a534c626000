using PeerPigeon.Actors;
using PeerPigeon.AspNetCore;
using PeerPigeon.Protocol;

namespace PeerPigeon.Dashboard.Display;

/// <summary>Reads a peer id or member name that a user typed.</summary>
internal static class PeerIdInput
{
    /// <summary>The peer, or null and the reason in <paramref name="fault"/>.</summary>
    public static PeerId? Read(IPeerPigeonMesh mesh, string typed, out string fault)
    {
        try
        {
            PeerId? peer = mesh.FindPeer(typed);
            fault = peer is not null ? "" : $"'{Printable.Brief(typed)}' is not a peer id or the name of a member: it has "
                + $"{StatusText.Count(typed.Length, "character")}, an id has {PeerId.TextLength}, all hexadecimal.";
            return peer;
        }
        catch (MeshException ambiguous)
        {
            fault = ambiguous.Message;
            return null;
        }
    }
}
