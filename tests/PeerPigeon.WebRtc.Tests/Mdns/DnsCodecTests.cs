using System.Net;

namespace PeerPigeon.WebRtc.Tests;

public sealed class DnsCodecTests
{
    private const string Name = "4dd2f2a8-6e8f.local";

    private static readonly DnsMessage Service = new(0, IsResponse: true, [],
    [
        new PointerRecord("_x._tcp.local", "a._x._tcp.local") { Ttl = 4500 },
        new TextRecord("a._x._tcp.local", ["v=1", "b"]) { Ttl = 70_000, IsUnique = true },
        new ServiceRecord("a._x._tcp.local", Name, 4100) { Ttl = 120, IsUnique = true },
        new AddressRecord(Name, IPAddress.Parse("10.0.0.7")) { Ttl = 120 },
    ]);

    [Fact]
    public void Service_records_are_compressed_and_read_back()
    {
        byte[] bytes = DnsCodec.Write(Service);

        Assert.StartsWith(
            "000084000000000400000000" + "025F78045F746370056C6F63616C00" + "000C0001000011940004" + "0161C00C"
            + "C025" + "00108001000111700006" + "03763D310162",
            Convert.ToHexString(bytes), StringComparison.Ordinal);
        Assert.True(DnsCodec.TryRead(bytes, out DnsMessage? read));
        Assert.Equal(Service.Records.RemoveAt(1).AsEnumerable(), read.Records.RemoveAt(1));
        Assert.Equal(["v=1", "b"], Assert.IsType<TextRecord>(read.Records[1]).Texts.AsEnumerable());
    }

    [Fact]
    public void Query_has_one_question_with_the_unicast_response_bit() =>
        Assert.Equal(
            "0007" + "0000" + "0001" + "0000" + "0000" + "0000" + "0561626364650" + "56C6F63616C00" + "0001" + "8001",
            Convert.ToHexString(MdnsAnswer.Query("abcde.local")));

    [Theory]
    [InlineData("example.org")]
    [InlineData("local")]
    [InlineData(".local")]
    [InlineData("a..local")]
    [InlineData("ä.local")]
    public void Name_outside_the_local_domain_produces_no_query(string name) => Assert.Empty(MdnsAnswer.Query(name));

    [Fact]
    public void Invalid_DNS_name_produces_no_query()
    {
        Assert.Empty(MdnsAnswer.Query(new string('a', 64) + ".local"));
        Assert.Empty(MdnsAnswer.Query(string.Concat(Enumerable.Repeat("abcdefghi.", 25)) + "local"));
        Assert.NotEmpty(MdnsAnswer.Query(new string('a', 63) + ".local"));
    }

    [Theory]
    [InlineData("10.0.0.7")]
    [InlineData("fd00::7")]
    public void An_answer_with_a_compressed_name_is_read(string address)
    {
        byte[] answer = MdnsAnswer.To(MdnsAnswer.Query(Name), IPAddress.Parse(address));

        Assert.True(DnsCodec.TryRead(answer, out DnsMessage? message));
        Assert.Equal(7, message.Id);
        Assert.Equal(address, Assert.Single(Read(answer, "4DD2F2A8-6e8f.LOCAL")).ToString());
    }

    [Fact]
    public void An_answer_of_Chromium_is_read()
    {
        // No question, the name in full, the cache-flush bit, an NSEC record behind.
        byte[] answer = Convert.FromHexString(
            "000084000000000100000001" + "0561626364650" + "56C6F63616C00" + "00018001000000780004C0A80109"
            + "C00C" + "002F8001000000780005" + "C00C000140");

        Assert.Equal([IPAddress.Parse("192.168.1.9")], Read(answer, "abcde.local"));
    }

    [Theory]
    [InlineData("C00C0001800100000078000401020304", "a pointer to itself")]
    [InlineData("C0FF0001800100000078000401020304", "a pointer forwards")]
    [InlineData("016101", "the end within a label")]
    [InlineData("0361626305C00C0001800100000078000401020304", "another name with a pointer to itself")]
    [InlineData("056162636465056C6F63616C000001800100000078000501020304", "a length beyond the end")]
    [InlineData("056162636465056C6F63616C00000180010000007800030102030", "an address of three bytes")]
    [InlineData("056162636465056C6F63616C000001800300000078000401020304", "another class")]
    [InlineData("056162636465056C6F63616C000001800100000000000401020304", "a goodbye")]
    [InlineData("056162636465056C6F63616C0000100001000000780004 01020304", "another type")]
    [InlineData("056162636466056C6F63616C000001800100000078000401020304", "another name")]
    [InlineData("0461626364056C6F63616C000001800100000078000401020304", "the beginning of the name")]
    [InlineData("056162636465056C6F63616C0161000001800100000078000401020304", "more than the name")]
    [InlineData("0B61626364652E6C6F63616C000001800100000078000401020304", "a dot within a label")]
    [InlineData("8561626364", "a label of a kind that is not there")]
    public void Malformed_or_unrelated_response_yields_no_address(string record, string what)
    {
        string hex = "000084000000000100000000" + record.Replace(" ", "", StringComparison.Ordinal);

        Assert.True(Read(Convert.FromHexString(hex[..(hex.Length & ~1)]), "abcde.local").Count == 0, what);
    }

    [Theory]
    [InlineData("00078400000100000000")]
    [InlineData("000704000001000000000000")]
    [InlineData("0007FC00000100000000000000")]
    [InlineData("000784030001000000000000")]
    public void Anything_but_a_successful_response_is_rejected(string hex) =>
        Assert.False(DnsCodec.TryRead(Convert.FromHexString(hex), out DnsMessage? message) && message.IsResponse);

    [Trait("Category", Fuzz.Category)]
    [Theory, InlineData(1), InlineData(2), InlineData(3)]
    public void Parsing_arbitrary_bytes_terminates(int seed)
    {
        var random = new Random(seed);
        byte[] good = seed == 1 ? MdnsAnswer.To(MdnsAnswer.Query(Name), IPAddress.Parse("fd00::7")) : DnsCodec.Write(Service);
        for (int i = 0; i < Fuzz.Rounds(20_000); i++)
        {
            byte[] bytes = [.. good, .. good];
            for (int edits = random.Next(1, 12); edits > 0; edits--)
                bytes[random.Next(bytes.Length)] = random.Next(3) == 0 ? (byte)0xC0 : (byte)random.Next(256);
            if (random.Next(4) == 0)
                random.NextBytes(bytes.AsSpan(12));
            bytes = bytes[..random.Next(bytes.Length + 1)];

            Assert.InRange(Read(bytes, Name).Count, 0, 64);
        }
    }

    private static List<IPAddress> Read(byte[] bytes, string name) =>
        DnsCodec.TryRead(bytes, out DnsMessage? message) ? [.. message.AddressesOf(name)] : [];
}
