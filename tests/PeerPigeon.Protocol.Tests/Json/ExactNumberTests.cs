using System.Buffers;
using System.Globalization;
using System.Text;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.Protocol.Tests;

/// <summary>Numbers keep their value in tokens, and in frames and records that a legacy peer has parsed and written again.</summary>
public sealed class ExactNumberTests
{
    private static readonly PeerId Sender = PeerId.Parse(new string('a', PeerId.TextLength));
    private static readonly FrameId Salt = FrameId.FromText("salt");

    [Theory]
    [InlineData("0.1", typeof(double))]
    [InlineData("0.30000000000000004", typeof(double))]
    [InlineData("1e+21", typeof(double))]
    [InlineData("1.10", typeof(decimal))]
    [InlineData("1.000000000000000001", typeof(decimal))]
    [InlineData("25000000.12345678e0", typeof(decimal))]
    [InlineData("9007199254740993", typeof(long))]
    [InlineData("3.14159265358979323846264338327950288", typeof(double))]
    [InlineData("1e400", typeof(double))]
    [InlineData("1e-99999999999999", typeof(double))]
    public void A_literal_survives_a_token_and_its_clone(string literal, Type type)
    {
        JToken token = Json(literal).ToToken();

        Assert.IsType(type, ((JValue)token).Value);
        Assert.Equal(literal, RawJson.FromFinite(token.DeepClone()).ToString());
    }

    [Fact]
    public void A_value_that_the_application_assigns_replaces_the_literal()
    {
        var token = (JValue)Json("3.14159265358979323846264338327950288").ToToken();

        token.Value = 2.5;

        Assert.Equal("2.5", RawJson.From(token).ToString());
    }

    [Fact]
    public void Random_numbers_survive_a_legacy_relay_in_frames_and_records()
    {
        var random = new Random(47);
        for (var round = 0; round < 500; round++)
        {
            string[] n = [.. Enumerable.Range(0, 4).Select(_ => Literal(random))];
            RawJson sent = Json($$"""{"z":[{{n[0]}},null,"\"1.10\\"],"10":{{n[1]}},"9":{"b":{{n[2]}},"a":{{n[3]}} } }""");
            string expected = $$"""{"10":{{n[1]}},"9":{"a":{{n[3]}},"b":{{n[2]}}},"z":[{{n[0]}},null,"\"1.10\\"]}""";
            GossipFrame frame = Frame(sent);
            DhtRecord record = DhtRecord.Create(DhtKey.Plain(NetworkName.Global, "k"), sent, Sender, timestamp: 1);

            GossipFrame relayed = Read(AsJavaScript(frame.ToJson()));
            Assert.True(DhtRecord.TryRead(Json(AsJavaScript(record.Encode())), out DhtRecord? stored, out _));

            Assert.Equal((expected, expected), (relayed.Content.ToString(), stored.Value.ToString()));
            Assert.Equal(frame.SignedBytes(), relayed.SignedBytes());
            Assert.Equal(record.SignedBytes(), stored.SignedBytes());
            Assert.True(relayed.HasCommittedNumbers);
        }
    }

    [Fact]
    public void A_number_beyond_the_range_of_a_double_is_restored_from_the_null_that_JavaScript_writes()
    {
        string relayed = Frame(Json("[null,1e400]")).ToJson().ToString().Replace("[null,1e400]", "[null,null]", StringComparison.Ordinal);

        Assert.Equal("[null,1e400]", Read(relayed).Content.ToString());
    }

    [Theory]
    [InlineData("0:6")]
    [InlineData("1:5.0")]
    [InlineData("0:5.0,0:5.00")]
    [InlineData("0:5.0 ")]
    [InlineData("0:true")]
    [InlineData("0:")]
    [InlineData("-1:5.0")]
    [InlineData("")]
    public void A_list_that_does_not_match_the_value_changes_nothing(string list) =>
        Assert.Equal("[5]", ExactNumbers.Restore(Json("[5]"), RawJson.FromString(list)).ToString());

    [Fact]
    public void Frame_without_such_numbers_has_no_extra_fields()
    {
        GossipFrame frame = Frame(Json("""{"a":[1,-2.5,1e+21,"1.10"]}"""));

        Assert.Equal(Salt, frame.Id);
        Assert.False(frame.ToJson().TryGetMember("numbers", out _) || frame.ToJson().TryGetMember("salt", out _));
    }

    [Fact]
    public void The_list_is_left_out_where_it_would_make_the_frame_too_large()
    {
        GossipFrame frame = Frame(Json($"[{string.Join(',', Enumerable.Repeat("9007199254740993", 14_000))}]"));

        Assert.InRange(frame.Utf8.Length, 0, ProtocolLimits.Default.MaxFrameBytes - GossipFrame.MaxWayBytes);
        Assert.True(Read(frame.ToJson().ToString()).HasCommittedNumbers);
        Assert.False(Read(AsJavaScript(frame.ToJson())).HasCommittedNumbers);
    }

    [Theory]
    [InlineData("""{"a":1.10,"b":2}""", """{"b":2.0,"a":11e-1}""", true)]
    [InlineData("9007199254740993", "9007199254740993.00", true)]
    [InlineData("9007199254740993", "9007199254740992", false)]
    [InlineData("[1.000000000000000001,1]", "[1,1.000000000000000001]", false)]
    public void Values_are_compared_with_all_their_digits(string left, string right, bool areEqual) =>
        Assert.Equal(areEqual, CanonicalJson.AreEqual(Json(left), Json(right)));

    private static string Literal(Random random) => random.Next(5) switch
    {
        0 => random.NextInt64(long.MinValue, long.MaxValue).ToString(CultureInfo.InvariantCulture),
        1 => new decimal(random.Next(), random.Next(), random.Next(), random.Next(2) == 0, (byte)random.Next(29))
            .ToString(CultureInfo.InvariantCulture),
        2 => Math.ScaleB(random.NextDouble(), random.Next(-1000, 1000)).ToString(CultureInfo.InvariantCulture),
        3 => string.Create(CultureInfo.InvariantCulture, $"{random.Next(100)}.{random.Next(100)}0"),
        _ => string.Create(CultureInfo.InvariantCulture, $"0.{random.NextInt64()}{random.NextInt64()}e{random.Next(-40, 40)}"),
    };

    // The canonical form has JavaScript's numbers, and may reorder fields.
    private static string AsJavaScript(RawJson value)
    {
        var output = new ArrayBufferWriter<byte>();
        Assert.True(CanonicalJson.TryWrite(value, output, out _));
        return Encoding.UTF8.GetString(output.WrittenSpan);
    }

    private static GossipFrame Frame(RawJson content)
    {
        FrameId id = NumberCommitment.IdOf(content, Salt);
        return GossipFrame.CreateSalted(id, id == Salt ? null : Salt, Subtypes.DirectMessage, content, Sender, null, default, 1, null, null, null);
    }

    private static GossipFrame Read(string json)
    {
        Assert.True(DataFrameCodec.TryDecode(Encoding.UTF8.GetBytes(json), ProtocolLimits.Default, out DataFrame? frame, out _));
        return frame.Gossip!;
    }

    private static RawJson Json(string text)
    {
        Assert.True(RawJson.TryParse(Encoding.UTF8.GetBytes(text), ProtocolLimits.Default, out RawJson value, out _));
        return value;
    }
}
