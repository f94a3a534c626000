using PeerPigeon.Actors.Tests.Documents;
using PeerPigeon.Protocol;
using PeerPigeon.Simulation;

namespace PeerPigeon.Actors.Tests;

/// <summary>The errors of calls that address a legacy peer name the real obstacle.</summary>
public sealed class LegacyAddresseeTests : DocumentBench
{
    [Fact]
    public void Request_and_durable_message_to_a_legacy_neighbour_advise_a_direct_message()
    {
        PeerId legacy = AddLegacyPeer().Id;
        IPeerPigeonMesh mesh = Members(1)[0].Mesh;

        MeshException[] errors =
        [
            Assert.Throws<MeshException>(() => Do(() => mesh.AskAsync<string>(legacy, "greet", "alice"))),
            Assert.Throws<MeshException>(() => Do(() => mesh.EnqueueAsync(legacy, "greet", "alice", Day))),
        ];

        Assert.All(errors, error => Assert.Equal(MeshErrors.UnknownPeer, error.Code));
        Assert.All(errors, error => Assert.Contains("1.1.3, which has no requests", error.Message, StringComparison.Ordinal));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Direct_message_to_a_legacy_peer_without_a_native_neighbour_fails_and_may_have_arrived_if_it_was_heard(bool wasHeard)
    {
        LegacyPeer[] legacy = [.. Enumerable.Range(0, 8).Select(_ => AddLegacyPeer())];
        SimulatedPeer service = Members(1)[0];
        LegacyPeer far = legacy.First(peer => service.Mesh.GetPeers().All(link => link.PeerId != peer.Id));
        if (wasHeard)
            far.Broadcast("here");

        MeshException error = Assert.Throws<MeshException>(() => Do(() => service.Mesh.SendDirectMessageAsync(far.Id, "hello")));

        Assert.Equal(wasHeard ? MeshErrors.NotAcknowledged : MeshErrors.UnknownPeer, error.Code);
        Assert.Equal(wasHeard, error.Message.Contains("may have arrived", StringComparison.Ordinal));
    }

    private LegacyPeer AddLegacyPeer() => World.AddLegacyPeer(NetworkName.Parse("family"), TimeSpan.Zero);
}
