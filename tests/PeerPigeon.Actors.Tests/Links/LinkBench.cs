using PeerPigeon.Actors.Links;
using PeerPigeon.Hocon;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

/// <summary>A fixture for the components of the remote peer actor: one fake link and a manual clock, without an actor.</summary>
internal sealed class LinkBench
{
    public LinkBench(string settings)
    {
        var ports = new MeshPorts
        {
            Signaling = new FakeHub(), Links = [Transport], Verifier = new EcdsaSignatureVerifier(),
            NewRandom = static () => throw new NotSupportedException("nothing here is by chance"),
        };
        Mesh = new(VirtualActors.Peer(9), ports, MeshSettings.Parse(HoconConfig.Parse($"peerpigeon {{ {settings} }}"), new()), new());
        Output = new(Mesh, Remote, Router, Clock, Ends.Add);
        Link = Open();
    }

    public MeshContext Mesh { get; }

    public FakeTransport Transport { get; } = new();

    public RemoteEnd Remote { get; } = new(VirtualActors.Peer(1), VirtualActors.Team);

    public ManualClock Clock { get; } = new();

    public Listener Router { get; } = new();

    public LinkOutput Output { get; }

    public FakeLink Link { get; private set; }

    /// <summary>The reason for which a close was requested. The link stays open.</summary>
    public List<LinkEnding> Ends { get; } = [];

    /// <summary>Replaces the current link with a new one.</summary>
    public FakeLink Open()
    {
        Link = new(new(Mesh.Self, Remote.Id, Remote.Network, Key: null, RequireProof: false, Mesh.Self));
        Remote.Attach(Remote.LinkNumber + 1, Link);
        return Link;
    }
}
