using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>A leaf reaches another leaf whose announcement it has never needed.</summary>
public sealed class LeafInquiryTests : MessagingSpec
{
    private readonly TestPeer _one, _two;

    public LeafInquiryTests()
    {
        Add("office", mesh => mesh.NodeType = NodeType.Server);
        Pass(5);
        _two = Add("shop-2", mesh => mesh.NodeType = NodeType.Leaf);
        Pass(20);
        _one = Add("shop-1", mesh => mesh.NodeType = NodeType.Leaf);
        Pass(20);
    }

    [Fact]
    public void First_direct_message_is_encrypted()
    {
        List<MeshMessage> received = [];
        _two.Mesh.MessageReceived += (_, message) => received.Add(message);

        Assert.InRange(SecondsOf(() => World.Run(() => _one.Mesh.SendDirectMessageAsync(_two.Id, "hello"))), 0, 1);
        Pass(1);
        Assert.True(Assert.Single(received).Encrypted);
    }

    [Fact]
    public void First_stream_arrives()
    {
        var bytes = 0;
        _two.Mesh.StreamReceived += (_, stream) => _ = ReadAsync(stream);

        World.Run(() => _one.Mesh.SendStreamAsync(_two.Id, new MemoryStream(new byte[1000])));
        Pass(1);
        Assert.Equal(1000, bytes);

        async Task ReadAsync(MeshStream stream)
        {
            await foreach (ReadOnlyMemory<byte> chunk in stream.ReadAllAsync())
                bytes += chunk.Length;
        }
    }
}
