using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

public sealed class RepeatedHelloTests() : ManagedSpec("peerpigeon.messaging.sessions = 1")
{
    [Fact]
    public void Client_recovers_if_its_session_is_evicted_between_two_copies_of_its_hello()
    {
        World.AllowException<MeshException>();
        TestPeer shop = Admit("shop"), other = Admit("other");
        Serve(Office);
        Pass(60);
        InMemoryNetworkOptions fast = World.Links.Options;
        World.Links.Options = fast with { MinLatency = TimeSpan.FromSeconds(1.5), MaxLatency = TimeSpan.FromSeconds(1.5) };

        // The hellos of the shop arrive after 1.5 and 2.5 s, and that of the other member in between.
        Task<string> interrupted = BeginAsk(shop, To.Name("office"));
        Pass(0.3);
        _ = BeginAsk(other, To.Name("office"));
        Pass(0.5);
        other.Crash(isNoticed: false);
        Pass(5);
        World.Links.Options = fast;
        Pass(30);

        Assert.True(interrupted.IsFaulted);
        Assert.Equal("office", Ask(shop, To.Name("office")));
    }
}
