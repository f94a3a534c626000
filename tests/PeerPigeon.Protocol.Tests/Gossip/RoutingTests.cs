using System.Text;

namespace PeerPigeon.Protocol.Tests;

public sealed class RoutingTests
{
    private static readonly PeerId Peer = PeerId.Parse(new string('a', 40));
    private static readonly FrameId Id = FrameId.FromText("message");

    private static RouteNotice[] Notices =>
        [new RouteNotice.Arrived(Id), new RouteNotice.Handed(Id, Peer), new RouteNotice.Found(Id, Peer)];

    [Fact]
    public void Route_notice_round_trips() => Assert.All(Notices, notice =>
    {
        Assert.True(RouteNotice.TryRead(notice.Encode(), out RouteNotice? read));
        Assert.Equal(notice, read);
    });

    [Theory]
    [InlineData("{}")]
    [InlineData("null")]
    [InlineData("\"text\"")]
    [InlineData("""{"message":7}""")]
    [InlineData("""{"search":"x"}""")]
    [InlineData("""{"search":"x","found":"nobody"}""")]
    [InlineData("""{"found":"aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"}""")]
    public void Other_content_is_not_a_route_notice(string json) =>
        Assert.False(RouteNotice.TryRead(RawJson.From(Newtonsoft.Json.Linq.JToken.Parse(json)), out _));

    [Fact]
    public void Taken_and_NoWay_round_trip()
    {
        foreach (LinkControl control in (LinkControl[])[new LinkControl.Taken(Id), new LinkControl.NoWay(Id)])
        {
            Assert.True(DataFrameCodec.TryDecode(control.Encode(), ProtocolLimits.Default, out DataFrame? frame, out _));
            Assert.Equal(control, frame.Control);
        }
    }

    [Fact]
    public void WithId_changes_only_the_id()
    {
        byte[] utf8 = Encoding.UTF8.GetBytes(
            """{"type":"gossip","ttl":38,"id":"odd \u0041","subtype":"dm","content":{"id":"inner"},"from":"PEER","to":"PEER","networkName":"n","timestamp":1,"path":["PEER"],"message":"MESSAGE"}"""
                .Replace("PEER", Peer.ToString(), StringComparison.Ordinal).Replace("MESSAGE", Id.ToString(), StringComparison.Ordinal));
        Assert.True(DataFrameCodec.TryDecode(utf8, ProtocolLimits.Default, out DataFrame? frame, out _));

        GossipFrame renamed = frame.Gossip!.WithId(Id);

        Assert.Equal((Id, 38, Peer), (renamed.Id, renamed.Ttl, Assert.Single(renamed.Path)));
        Assert.Equal(
            Encoding.UTF8.GetString(utf8).Replace("odd \\u0041", Id.ToString(), StringComparison.Ordinal),
            Encoding.UTF8.GetString(renamed.Utf8.Span));
    }
}
