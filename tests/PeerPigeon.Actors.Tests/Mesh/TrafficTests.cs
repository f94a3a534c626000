using Newtonsoft.Json.Linq;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>The byte counts in the status, and the list of on-demand links.</summary>
public sealed class TrafficTests : MessagingSpec
{
    private const int Size = 10_000;

    // Random, so that compression cannot shrink it much.
    private static readonly string Text = new Random(1).GetString("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789", 2 * Size);

    [Fact]
    public void Idle_members_have_only_maintenance_traffic()
    {
        TestPeer[] line = Line();

        Pass(120);

        Assert.All(line.Select(Traffic), traffic =>
        {
            Assert.Equal(default, traffic.Own);
            Assert.True(traffic.Upkeep is { Sent: > 0, Received: > 0 });
        });
    }

    [Fact]
    public void Direct_message_is_own_traffic_at_its_ends_and_forwarding_in_between()
    {
        TestPeer[] line = Line();

        World.Run(() => line[0].Mesh.SendDirectMessageAsync(line[2].Id, Text));

        Assert.InRange(Traffic(line[0]).Own.Sent, Size, 4 * Size);
        Assert.InRange(Traffic(line[1]).Forwarding.Received, Size, 4 * Size);
        Assert.InRange(Traffic(line[1]).Forwarding.Sent, Size, 4 * Size);
        Assert.InRange(Traffic(line[2]).Own.Received, Size, 4 * Size);
        Assert.Equal(default, Traffic(line[1]).Own);
        Assert.Equal(default, Traffic(line[0]).Forwarding);
    }

    [Fact]
    public void Received_broadcast_is_own_traffic_and_its_onward_copy_is_forwarding()
    {
        TestPeer[] line = Line();
        TrafficBytes before = Traffic(line[1]).Forwarding;

        World.Run(() => line[0].Mesh.SendMessageAsync(Text));
        Pass(1);

        MeshTraffic middle = Traffic(line[1]);
        Assert.True(middle.Own.Received > Size);
        Assert.Equal(new(0, Traffic(line[0]).Own.Sent), middle.Own);
        Assert.Equal(before with { Sent = before.Sent + Traffic(line[2]).Own.Received }, middle.Forwarding);
    }

    [Theory]
    [InlineData("request")]
    [InlineData("record")]
    [InlineData("document")]
    [InlineData("binary")]
    [InlineData("stream")]
    public void Both_ends_count_the_same_own_bytes_and_keep_them_after_the_link_closes(string kind)
    {
        TestPeer anna = Add("anna"), ben = Add("ben");
        ben.Mesh.Handle<string, int>("work", (text, _) => Task.FromResult(text.Length));
        ben.Mesh.StreamReceived += (_, stream) => _ = ReadAsync(stream);
        Pass(10);

        World.Run(() => kind switch
        {
            "request" => anna.Mesh.AskAsync<int>(ben.Id, "work", Text),
            "record" => anna.Mesh.Dht.PutAsync("key", new JValue(Text)),
            "document" => anna.Mesh.Storage.StoreAsync("name", new JValue(Text), new() { Space = DocumentSpace.Shared }),
            "binary" => anna.Mesh.SendBinaryAsync(ben.Id, new byte[Size]),
            _ => anna.Mesh.SendStreamAsync(ben.Id, new MemoryStream(new byte[Size])),
        });
        Pass(5);
        World.Run(() => ben.Mesh.DisconnectAsync());
        Pass(5);

        Assert.Empty(anna.Mesh.GetPeers());
        TrafficBytes own = Traffic(anna).Own;
        Assert.True(own.Sent >= Size, $"{own}");
        Assert.Equal(new(own.Received, own.Sent), Traffic(ben).Own);
        Assert.Equal((default, default), (Traffic(anna).Forwarding, Traffic(ben).Forwarding));
    }

    [Fact]
    public void On_demand_link_is_counted_and_listed_apart_from_the_neighbours_until_it_closes()
    {
        TestPeer[] members = [.. Enumerable.Range(0, 8).Select(number => Add($"member-{number}"))];
        Pass(60);
        TestPeer anna = members[0], far = members[1..].First(other => anna.Mesh.GetPeers().All(link => link.PeerId != other.Id));
        far.Mesh.StreamReceived += (_, stream) => _ = ReadAsync(stream);

        World.Run(() => anna.Mesh.SendStreamAsync(far.Id, new MemoryStream(new byte[Size])));
        Pass(1);

        MeshPeer listed = Assert.Single(anna.Mesh.GetOnDemandLinks());
        Assert.Equal((far.Id, "outgoing", "direct", true), (listed.PeerId, listed.Direction, listed.Path, listed.IsOnDemand));
        Assert.Equal(1, far.Mesh.GetStatus().OnDemandLinkCount);
        Assert.DoesNotContain(anna.Mesh.GetPeers(), link => link.PeerId == far.Id);
        Assert.True(Traffic(far).Own.Received >= Size);
        World.WaitUntil(() => anna.Mesh.GetOnDemandLinks().Count + far.Mesh.GetStatus().OnDemandLinkCount == 0);
    }

    private static MeshTraffic Traffic(TestPeer peer) => peer.Mesh.GetStatus().Traffic;

    private static async Task ReadAsync(MeshStream stream)
    {
        await foreach (ReadOnlyMemory<byte> chunk in stream.ReadAllAsync())
            Assert.False(chunk.IsEmpty);
    }

    // Three members, of which the outer ones cannot link.
    private TestPeer[] Line()
    {
        TestPeer[] line = [Add("anna"), Add("ben"), Add("cleo")];
        World.Links.ForbidLink(line[0].Id, line[2].Id);
        Pass(30);
        return line;
    }
}
