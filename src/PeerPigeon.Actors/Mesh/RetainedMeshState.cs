using PeerPigeon.Actors.Bridges;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Actors.Records;
using PeerPigeon.Actors.Signaling;

namespace PeerPigeon.Actors.Mesh;

/// <summary>State that survives a restart of the <see cref="MeshActor"/>. Each part is used by one actor at a time: that one or a child.</summary>
internal sealed class RetainedMeshState
{
    public RecordSubscriptions Subscriptions { get; } = new();

    public HubMemory Hub { get; } = new();

    public NetworkMemories Networks { get; } = new();

    public BridgedMessages? Bridged { get; set; }
}
