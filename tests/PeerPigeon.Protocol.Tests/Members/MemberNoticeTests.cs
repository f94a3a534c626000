namespace PeerPigeon.Protocol.Tests;

public sealed class MemberNoticeTests
{
    private static readonly MemberNotice[] Notices =
    [
        new MemberNotice.Alive(1_795_302_081_000, 7, 246_000, [Capabilities.Members, Capabilities.Dht], "peerpigeon-actors/1.0.0"),
        new MemberNotice.Alive(0, 1, 1, []),
        new MemberNotice.Suspect(Golden.PeerA, 1_795_302_081_000, 7),
        new MemberNotice.Gone(1_795_302_081_000, 8),
    ];

    public static TheoryData<string, string> Malformed => new()
    {
        { "{}", "kind" },
        { "[]", "" },
        { "\"alive\"", "" },
        { """{"kind":"alive","sequence":1,"lease":1,"capabilities":[]}""", "incarnation" },
        { """{"kind":"alive","incarnation":-1,"sequence":1,"lease":1,"capabilities":[]}""", "incarnation" },
        { """{"kind":"alive","incarnation":1.5,"sequence":1,"lease":1,"capabilities":[]}""", "incarnation" },
        { """{"kind":"alive","incarnation":9007199254740993,"sequence":1,"lease":1,"capabilities":[]}""", "incarnation" },
        { """{"kind":"alive","incarnation":1,"sequence":0,"lease":1,"capabilities":[]}""", "sequence" },
        { """{"kind":"alive","incarnation":1,"sequence":1,"lease":0,"capabilities":[]}""", "lease" },
        { """{"kind":"alive","incarnation":1,"sequence":1,"lease":86400001,"capabilities":[]}""", "lease" },
        { """{"kind":"alive","incarnation":1,"sequence":1,"lease":1,"capabilities":"members/1"}""", "capabilities" },
        { """{"kind":"suspect","incarnation":1,"sequence":1}""", "peer" },
        { """{"kind":"suspect","peer":"abc","incarnation":1,"sequence":1}""", "peer" },
        { """{"kind":"gone","incarnation":1}""", "sequence" },
    };

    [Theory]
    [InlineData("\"*\"", true, true)]
    [InlineData("\"AAAAAAAB________\"", true, false)]
    [InlineData("\"AAAAAAABAA\"", false, false)]
    [InlineData("\"!AAAAAAB\"", false, false)]
    [InlineData("[1]", false, false)]
    public void Buckets_are_a_wildcard_or_ids_and_any_other_value_is_ignored(string buckets, bool keepsFirst, bool keepsSecond)
    {
        string json = $$"""{"kind":"alive","incarnation":1,"sequence":1,"lease":1,"capabilities":["a/1"],"buckets":{{buckets}}}""";

        Assert.True(MemberNotice.TryRead(Json(json), out MemberNotice? notice, out _));

        AnnouncedBuckets? read = Assert.IsType<MemberNotice.Alive>(notice).Buckets;
        Assert.Equal((keepsFirst, keepsSecond), (read?.Contains(1) == true, read?.Contains(2) == true));
        Assert.Equal(keepsFirst, notice.ToJson().ToString() == json);
    }

    [Fact]
    public void Notice_round_trips()
    {
        foreach (MemberNotice notice in Notices)
        {
            Assert.True(MemberNotice.TryRead(notice.ToJson(), out MemberNotice? read, out _), notice.ToString());
            Assert.Equal(notice.ToJson(), read!.ToJson());
        }
    }

    [Fact]
    public void Notices_have_the_documented_wire_format()
    {
        Assert.Equal(
            """{"kind":"alive","incarnation":1795302081000,"sequence":7,"lease":246000,"capabilities":["members/1","dht/1"],"agent":"peerpigeon-actors/1.0.0"}""",
            Notices[0].ToJson().ToString());
        Assert.Equal($$"""{"kind":"suspect","peer":"{{Golden.PeerA}}","incarnation":1795302081000,"sequence":7}""", Notices[2].ToJson().ToString());
        Assert.Equal("""{"kind":"gone","incarnation":1795302081000,"sequence":8}""", Notices[3].ToJson().ToString());
    }

    [Fact]
    public void Suspicion_says_that_the_member_has_left_the_hub()
    {
        var report = new MemberNotice.Suspect(Golden.PeerA, 1, 7) { HasLeftHub = true };

        Assert.Equal($$"""{"kind":"suspect","peer":"{{Golden.PeerA}}","incarnation":1,"sequence":7,"leftHub":true}""", report.ToJson().ToString());
        Assert.True(MemberNotice.TryRead(report.ToJson(), out MemberNotice? read, out _));
        Assert.Equal(report, read);
    }

    [Fact]
    public void Unknown_kind_is_not_an_error()
    {
        Assert.True(MemberNotice.TryRead(Json("""{"kind":"moved","to":"elsewhere"}"""), out MemberNotice? notice, out _));
        Assert.Null(notice);
    }

    [Theory]
    [MemberData(nameof(Malformed))]
    public void Malformed_notice_is_rejected_with_the_field_name(string json, string member)
    {
        Assert.False(MemberNotice.TryRead(Json(json), out MemberNotice? notice, out Rejection rejection));
        Assert.Null(notice);
        Assert.Contains(member, rejection.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void Member_exchange_frames_round_trip()
    {
        LinkControl[] told =
        [
            new LinkControl.KnownMembers([new(Golden.PeerA, 1_795_302_081_000, 7), new(Golden.PeerB, 0, 1)], [new(Golden.PeerC, 3, 4)]),
            new LinkControl.KnownMembers([], []),
            new LinkControl.Announcements([new(Json("""{"type":"gossip","id":"x"}"""), 1234), new(Json("{}"), 0)]),
        ];

        foreach (LinkControl control in told)
        {
            Assert.True(
                DataFrameCodec.TryDecode(control.Encode(), ProtocolLimits.Default, out DataFrame? frame, out Rejection rejection), rejection.Detail);
            Assert.Equal(control.Encode(), frame.Control!.Encode());
        }
    }

    [Theory]
    [InlineData("""{"type":"pigeon","kind":"members","known":["abc"]}""")]
    [InlineData("""{"type":"pigeon","kind":"members","known":["0000000000000000000000000000000000000000.1"]}""")]
    [InlineData("""{"type":"pigeon","kind":"members","known":["0000000000000000000000000000000000000000.-1.1"]}""")]
    [InlineData("""{"type":"pigeon","kind":"members","known":["0000000000000000000000000000000000000000.99999999999999999999.1"]}""")]
    [InlineData("""{"type":"pigeon","kind":"members","known":[7]}""")]
    [InlineData("""{"type":"pigeon","kind":"announcements","announcements":[{"left":1}]}""")]
    [InlineData("""{"type":"pigeon","kind":"announcements","announcements":[{"left":-1,"frame":{}}]}""")]
    [InlineData("""{"type":"pigeon","kind":"announcements","announcements":[{"left":1,"frame":"text"}]}""")]
    [InlineData("""{"type":"pigeon","kind":"announcements","announcements":{}}""")]
    public void Malformed_member_exchange_frame_is_rejected(string json) =>
        Assert.False(DataFrameCodec.TryDecode(Golden.Utf8(json), ProtocolLimits.Default, out _, out _));

    [Fact]
    public void A_list_that_is_too_long_is_refused()
    {
        KnownMember[] many = [.. Enumerable.Range(0, KnownMember.MaxCount + 1).Select(i => new KnownMember(Golden.PeerA, i, 1))];

        Assert.False(DataFrameCodec.TryDecode(new LinkControl.KnownMembers([.. many], []).Encode(), ProtocolLimits.Default, out _, out _));
        Assert.True(DataFrameCodec.TryDecode(new LinkControl.KnownMembers([.. many.Skip(1)], []).Encode(), ProtocolLimits.Default, out _, out _));
    }

    [Trait("Category", Fuzz.Category)]
    [Theory]
    [InlineData(1)]
    public void Decoding_arbitrary_member_notices_never_throws(int seed)
    {
        var random = new Random(seed);
        byte[][] seeds =
        [
            .. Notices.Select(notice => notice.ToJson().Utf8.ToArray()),
            new LinkControl.KnownMembers([new(Golden.PeerA, 1, 7)], [new(Golden.PeerB, 1, 7)]).Encode(),
            new LinkControl.Announcements([new(Notices[0].ToJson(), 1234)]).Encode(),
        ];
        int taken = 0;
        for (var i = 0; i < Fuzz.Rounds(30_000); i++)
        {
            byte[] bytes = [.. seeds[random.Next(seeds.Length)]];
            for (int changes = random.Next(1, 4); changes > 0; changes--)
                bytes[random.Next(bytes.Length)] = (byte)"{}[]\",:.0129ae\\-"[random.Next(16)];
            taken += DataFrameCodec.TryDecode(bytes, ProtocolLimits.Default, out _, out _) ? 1 : 0;
            if (!RawJson.TryParse(bytes, ProtocolLimits.Default, out RawJson json, out _)
                || !MemberNotice.TryRead(json, out MemberNotice? notice, out _) || notice is null)
                continue;
            taken++;
            Assert.True(MemberNotice.TryRead(notice.ToJson(), out MemberNotice? again, out Rejection rejection), rejection.Detail);
            Assert.Equal(notice.ToJson(), again!.ToJson());
        }

        Assert.True(taken > 1000, $"only {taken} mutants were taken");
    }

    private static RawJson Json(string text)
    {
        Assert.True(RawJson.TryParse(Golden.Utf8(text), ProtocolLimits.Default, out RawJson json, out _), text);
        return json;
    }
}
