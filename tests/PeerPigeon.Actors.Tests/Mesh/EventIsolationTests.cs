using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

public sealed class EventIsolationTests() : MessagingSpec("akka.loglevel = OFF")
{
    [Fact]
    public void Handlers_that_throw_do_not_keep_an_event_from_later_ones()
    {
        World.AllowException<FormatException>();
        IPeerPigeonMesh mesh = Add("office").Mesh;
        HashSet<string> raised = [];
        EventHandler<T> After<T>(int failing) => failing == 0
            ? (_, _) => raised.Add(typeof(T).Name)
            : ((_, _) => throw new FormatException()) + After<T>(failing - 1);
        mesh.StatusChanged += After<MeshStatusChanged>(1);
        mesh.MessageReceived += After<MeshMessage>(2);
        mesh.BinaryReceived += After<MeshBinary>(1);
        mesh.StreamReceived += After<MeshStream>(1);
        mesh.PeerConnected += After<PeerLinked>(1);
        mesh.PeerDisconnected += After<PeerUnlinked>(1);
        mesh.MemberJoined += After<MemberJoined>(1);
        mesh.MemberLeft += After<MemberLeft>(1);
        TestPeer edge = Add("edge");
        Pass(5);

        World.Run(() => edge.Mesh.SendMessageAsync("hello"));
        World.Run(() => edge.Mesh.SendBinaryAsync(mesh.PeerId, new byte[1]));
        _ = World.Begin(() => edge.Mesh.SendStreamAsync(mesh.PeerId, new MemoryStream([1]), new() { Confirm = false }));
        Pass(5);
        edge.Leave();
        Pass(30);

        Assert.Equal(8, raised.Count);
    }
}
