using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Threading.Channels;

namespace PeerPigeon.Actors.PubSub;

/// <summary>Yields the state of a mesh and then its changes. It compares snapshots, so it needs no queue however slowly it is read.</summary>
internal static class MeshEventFeed
{
    public static async IAsyncEnumerable<object> ReadAsync(IPeerPigeonMesh mesh, bool includesLinks, [EnumeratorCancellation] CancellationToken stop)
    {
        var changed = Channel.CreateBounded<bool>(1);
        void Signal(object? sender, object change) => changed.Writer.TryWrite(true);
        MeshPubSub.CurrentState ReadState() => new(mesh.GetStatus(), mesh.GetMembers().Members);
        using LinkChanges? links = includesLinks ? new(mesh, () => changed.Writer.TryWrite(true)) : null;
        mesh.StatusChanged += Signal;
        mesh.MemberJoined += Signal;
        mesh.MemberLeft += Signal;
        try
        {
            MeshPubSub.CurrentState state = ReadState();
            yield return state with { Links = links?.Initial ?? [] };
            while (await changed.Reader.ReadAsync(stop))
            {
                (MeshStatus status, ImmutableArray<MeshMember> members) = state;
                state = ReadState();
                foreach (object change in links?.Take() ?? [])
                    yield return change;
                foreach (MeshMember left in Except(members, state.Members))
                    yield return new MemberLeft(left.PeerId, left.NetworkName) { Name = left.Name };
                if ((status.NetworkName, status.Connected) != (state.Status.NetworkName, state.Status.Connected))
                    yield return new MeshPubSub.NetworkChanged(state.Status);
                foreach (MeshMember joined in Except(state.Members, members))
                    yield return new MemberJoined(joined);
            }
        }
        finally
        {
            mesh.StatusChanged -= Signal;
            mesh.MemberJoined -= Signal;
            mesh.MemberLeft -= Signal;
        }
    }

    private static IEnumerable<MeshMember> Except(ImmutableArray<MeshMember> members, ImmutableArray<MeshMember> others) =>
        members.ExceptBy(others.Select(other => (other.PeerId, other.NetworkName)), member => (member.PeerId, member.NetworkName));
}
