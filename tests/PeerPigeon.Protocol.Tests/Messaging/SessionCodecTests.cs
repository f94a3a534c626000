using System.Buffers;

namespace PeerPigeon.Protocol.Tests;

public sealed class SessionCodecTests
{
    private static readonly TopicPayload Payload = new("a", "7"u8.ToArray(), "p", "s");
    private static readonly MemberProfile Profile = new(9, 2)
    {
        Name = "büro",
        Tags = MemberProfile.NoTags.Add("query", "a=b c"),
        Subscriptions = [new("a.*", 1), new(">", 1), new("b", 2) { IsMonitor = true }, new("b", 2) { Group = "g" }],
        Handlers = [new("ping", 2), new("order.*", 2) { Subscriber = "billing" }],
        RegistryDigest = (1L << 52) - 1,
        IsSpreading = true,
    };

    private static readonly (SessionMessage Message, string Hex)[] Messages =
    [
        (new SessionMessage.Publish(1, 2, TimeSpan.FromMilliseconds(300), Payload), "010102AC0201610170017337"),
        (new SessionMessage.Skipped("a", 5), "02016105"),
        (new SessionMessage.Request(7, TimeSpan.FromSeconds(10), Payload), "0307904E01610170017337"),
        (new SessionMessage.Cancel(7), "0407"),
        (new SessionMessage.Reply(7, ReplyStatus.Failed, "E", Payload.Bytes), "050701014537"),
        (new SessionMessage.Skipped("a", 5) { Scope = (1, 2, TimeSpan.FromMilliseconds(4), TimeSpan.FromMilliseconds(3)) }, "0201610501020403"),
        (new SessionMessage.Request(7, TimeSpan.Zero, Payload.With(MessageHeaders.None.Add("k", "v"))), "0901016B017603070001610170017337"),
        (new SessionMessage.Greeting(9, 2), "0A0902"),
        (new SessionMessage.ProfileUpdate(new(9, 2)), "0B7B2272756E223A392C2276657273696F6E223A327D"),
        (new SessionMessage.ListSubscriptions(1, 2), "0C0102"),
        (new SessionMessage.SubscriptionList([("a", 2, TimeSpan.FromMilliseconds(3))]), "0D0101610203"),
        (new SessionMessage.Positions([(9, 4)]), "0E010904"),
        (new SessionMessage.GroupMessage(7, "g", 2, TimeSpan.Zero, Payload), "0F070167020001610170017337"),
        (new SessionMessage.GroupProof(7, new byte[] { 9 }), "17070109"),
        (new SessionMessage.GroupMessage(7, "g", 2, TimeSpan.Zero, Payload) { Proof = new byte[] { 9 } }, "180109070167020001610170017337"),
        (new SessionMessage.GroupReceipt(7, GroupOutcome.Taken, (TimeSpan.FromMilliseconds(3), 8)), "1007010308"),
        (new SessionMessage.FollowInterests(2), "1902"),
        (new SessionMessage.InterestChanges(true, 4, [new(2, InterestKind.Group, "a", "g"), new(1, InterestKind.Removed)]),
            "1A01040202030161016701000000"),
    ];

    [Fact]
    public void Messages_have_the_specified_bytes() => Assert.All(Messages, sample =>
        Assert.Equal((sample.Hex, sample.Hex), (Hex(sample.Message), Hex(SessionMessage.Read(Convert.FromHexString(sample.Hex))!))));

    [Fact]
    public void Profile_survives_a_round_trip_unless_its_name_could_alter_a_terminal()
    {
        Assert.True(MemberProfile.TryRead(Profile.ToJson(), out MemberProfile? read));
        Assert.Equal(Profile.ToJson(), read.ToJson());
        Assert.Equal(Profile.Subscriptions.AsEnumerable(), read.Subscriptions);
        Assert.Equal(Profile.Handlers.AsEnumerable(), read.Handlers);
        Assert.Equal((Profile.RegistryDigest, true), (read.RegistryDigest, read.IsSpreading));
        Assert.False(MemberProfile.TryRead((Profile with { Name = "a\u001b[2J" }).ToJson(), out _));
    }

    [Theory]
    [InlineData("""  "subscribers":["","b"]  """, "- b")]
    [InlineData("""  "subscribers":["a"]  """, "a -")]
    [InlineData("""  "subscribers":["a","b","c"]  """, "a b")]
    [InlineData("""  "subscribers":["*","a b"]  """, "- -")]
    [InlineData("""  "subscribers":"a"  """, null)]
    [InlineData("""  "subscribers":[1]  """, null)]
    [InlineData("""  "registry":-1  """, null)]
    [InlineData("""  "registry":"1"  """, null)]
    [InlineData("""  "spreading":1  """, null)]
    public void Invalid_subscriber_is_ignored_and_a_field_of_the_wrong_type_is_refused(string field, string? subscribers)
    {
        byte[] text = System.Text.Encoding.UTF8.GetBytes($$"""{"run":1,"version":2,"handlers":["x 1","y 2"],{{field}}}""");
        Assert.True(RawJson.TryParse(text, ProtocolLimits.Default, out RawJson json, out _));

        Assert.Equal(
            subscribers,
            MemberProfile.TryRead(json, out MemberProfile? read) ? string.Join(' ', read.Handlers.Select(one => one.Subscriber ?? "-")) : null);
    }

    [Fact, Trait("Category", Fuzz.Category)]
    public void Mutated_input_is_read_or_refused_without_an_exception()
    {
        var random = new Random(52);
        byte[][] seeds =
        [
            .. Messages.Select(sample => Convert.FromHexString(sample.Hex)), Profile.ToJson().Utf8.ToArray(),
            new SessionPacket(SessionPacketType.Welcome, 1, new byte[16]).ToJson().Utf8.ToArray(),
        ];
        int rounds = Fuzz.Rounds(50_000), accepted = 0;
        for (var round = 0; round < rounds; round++)
        {
            byte[] seed = seeds[round % seeds.Length];
            int at = random.Next(seed.Length), resume = Math.Min(seed.Length, at + random.Next(4));
            byte[] bytes = [.. seed[..at], .. Enumerable.Repeat((byte)random.Next(256), random.Next(10)), .. seed[resume..]];
            if (Segment.TryRead(bytes, out Segment segment))
                Assert.True(segment.Number >= 0 && segment.Age >= TimeSpan.Zero);
            bool isRead = RawJson.TryParse(bytes, ProtocolLimits.Default, out RawJson json, out _)
                ? MemberProfile.TryRead(json, out _) || SessionPacket.TryRead(json, out _)
                : SessionMessage.Read(bytes) is not null;
            accepted += isRead ? 1 : 0;
        }

        Assert.InRange(accepted, rounds / 10, rounds - (rounds / 10));
    }

    private static string Hex(SessionMessage message)
    {
        ArrayBufferWriter<byte> output = new();
        message.Write(output);
        return Convert.ToHexString(output.WrittenSpan);
    }
}
