using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

public sealed class AdoptionTests : MessagingSpec
{
    private readonly string _key = NetworkKey.Create(new Random(1)).ToText();

    [Fact]
    public void Adopted_network_keeps_its_documents_and_refuses_the_key_file()
    {
        (MeshOptions? officeOptions, MeshOptions? shopOptions) = (null, null);
        TestPeer office = Add("office", mesh => Configure(officeOptions = mesh)), shop = Add("shop", mesh => Configure(shopOptions = mesh));
        TestPeer stranger = Add("stranger", Configure);
        Pass(10);
        office.Leave();
        stranger.Leave();
        World.Run(() => shop.Mesh.Storage.StoreAsync("sale", 7, new() { Space = DocumentSpace.Shared }));
        shop.Leave();

        officeOptions!.SignalingUrl = World.Hub.Address;
        ManagedSetup.Create(officeOptions, office.State!.Roster, (office.Key!, World.RecoveryKey, World.Verifier), new Random(2),
            World.Time.GetUtcNow());
        officeOptions.NetworkKey = shopOptions!.NetworkKey = null;
        office.Start();
        shopOptions.Invitation = World.Run(() => office.Mesh.Roster.InviteAsync("shop", ["shop"]));
        Array.ForEach([shop, stranger], peer => peer.Start());
        Pass(60);

        Assert.All([office, shop], peer => Assert.Equal(7, World.Run(() => peer.Mesh.Storage.GetAsync<int>("sale"))));
        Assert.Equal([shop.Id], office.Mesh.GetPeers().Select(link => link.PeerId));
        Assert.Empty(stranger.Mesh.GetPeers());
        Assert.Contains(stranger.Mesh.GetStatus().UnreachablePeers, peer => peer.Cause.Contains("network is managed", StringComparison.Ordinal));

        void Configure(MeshOptions mesh) => (mesh.NetworkKey, mesh.StatePath) = (_key, "state");
    }
}
