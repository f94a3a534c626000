using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

public sealed class SessionEvictionTests() : MessagingSpec("peerpigeon.messaging.sessions = 1")
{
    [Fact]
    public void Request_succeeds_after_the_server_has_evicted_the_idle_session()
    {
        TestPeer office = Add("office"), edge = Add("edge-1");
        Serve(edge);
        Ask(office, edge.Id);
        Ask(Add("office-2"), edge.Id);
        Pass(1);

        Assert.Equal("edge-1", Ask(office, edge.Id));
    }
}
