namespace PeerPigeon.Protocol.Tests;

/// <summary>The control frames of quiet peers, leaves and routing zones. The protocol page has their exact bytes.</summary>
public sealed class MemberControlTests
{
    public static TheoryData<string> Malformed =>
    [
        """ "kind":"wake" """,
        """ "kind":"zone","rings":["AAAA"] """,
        """ "kind":"zone","rings":["!!!!!!"] """,
        """ "kind":"zone","rings":["AAAAAB"] """,
        """ "kind":"zone","rings":["AAAAAA","AAAAAA","AAAAAA","AAAAAA","AAAAAA","AAAAAA"] """,
        $""" "kind":"zone","rings":["{new string('A', 176)}","{new string('A', 176)}"] """,
        """ "kind":"members-hash","directory":-1 """,
        """ "kind":"members-end","complete":true """,
        """ "kind":"departed","peers":["me"] """,
        """ "kind":"interest","version":0 """,
        """ "kind":"interest","version":1,"selectors":[{"tag":"role"}] """,
        """ "kind":"interest","version":1,"selectors":[7] """,
        $""" "kind":"interest","version":1,"selectors":[{string.Join(',', Enumerable.Repeat("{}", MemberSelector.MaxCount + 1))}] """,
    ];

    [Theory, MemberData(nameof(Malformed))]
    public void Malformed_frame_is_rejected(string fields) =>
        Assert.False(DataFrameCodec.TryDecode(Golden.Json($$"""{"type":"pigeon",{{fields}}}""").Utf8, ProtocolLimits.Default, out _, out _));

    [Theory]
    [InlineData("sales.eu", "sales.*", true)]
    [InlineData("*.eu", "sales.*", true)]
    [InlineData("sales.>", "*.eu.paris", true)]
    [InlineData("sales.>", "sales", false)]
    [InlineData("sales.*", "sales.eu.paris", false)]
    [InlineData("sales.*", "stock.>", false)]
    public void Patterns_overlap_if_a_topic_matches_both(string one, string other, bool overlaps) =>
        Assert.Equal((overlaps, overlaps), (Topics.Overlap(one, other), Topics.Overlap(other, one)));
}
