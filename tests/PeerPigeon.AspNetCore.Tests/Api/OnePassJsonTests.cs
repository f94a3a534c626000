using System.Text;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore.Tests.Api;

/// <summary>One pass over a value gives the bytes that its token tree gives: those that are stored, signed and printed.</summary>
public sealed class OnePassJsonTests
{
    private static readonly string[] Names =
    [
        "a", @"\u0061", "A", "é", @"\u00e9", @"\ud800", @"\uDC00x", "", "😀", @"\ud83d\ude00", @"\/", "/", @"\\u", @"\n\""\\", @"\u000a\u001f",
        "\u2028\u009b\u007f",
    ];

    private static readonly string[] Literals =
    [
        "null", "true", "false", "0", "-0", "-0.0", "0.0", "-0.50", "10", "10.0", "0.0001", "0.00010", "0.000001", "1e-7", "1E3", "1e21", "1e+21",
        "1e999", "1e-999", "0.1e0", "25000000.12345678", "25000000.12345678e0", "100000000000000000000", "0.12345678901234567890123456789012345",
    ];

    [Fact]
    public void Random_values_are_stored_printed_and_read_like_their_trees()
    {
        Random random = new(1);
        for (var i = 0; i < 20_000; i++)
        {
            string text = Generate(random, depth: 3);
            RawJson json = PayloadReader.Parse(Encoding.UTF8.GetBytes(text));
            JToken tree = json.ToToken();
            bool hasInfinity = new JArray(tree).Descendants().Any(token => token is JValue { Value: double.PositiveInfinity });

            Assert.Equal(RawJson.From(tree).ToString(), JsonNormalizer.Normalize(json).ToString());
            Assert.Equal(JsonText.Of(tree), JsonText.Of(new JRaw(json)));
            Assert.Equal(JsonText.Of(tree, Formatting.Indented), JsonText.Of(new JRaw(json), Formatting.Indented));
            CheckedJson? typed = JsonText.TryTyped(text);
            Assert.Equal(hasInfinity, typed is null);
            if (typed is { } accepted)
                Assert.Equal(RawJson.From(tree), RawTokens.ToJson(accepted.ToContent()));
        }
    }

    [Fact]
    public void Command_is_refused_exactly_if_a_strict_parser_refuses_it()
    {
        Random random = new(2);
        var accepted = 0;
        for (var i = 0; i < 5000; i++)
        {
            string value = Generate(random, depth: 2).Replace("1e999", "1", StringComparison.Ordinal);
            byte[] line = Encoding.UTF8.GetBytes($$"""{"{{random.GetItems(Names, 1)[0]}}":1, "a": {{value}}}""");
            if (Record.Exception(() => System.Text.Json.JsonElement.Parse(line, new() { AllowDuplicateProperties = false })) is not null)
            {
                Assert.Throws<MeshException>(() => CommandFields.Read(line, "line"));
                continue;
            }

            accepted++;
            Assert.Equal(RawJson.From(JsonText.Parse(value)), RawTokens.ToJson(CommandFields.Read(line, "line").Content("a")));
        }

        Assert.InRange(accepted, 1000, 4900);
    }

    [Fact]
    public void Short_numbers_are_signed_as_JavaScript_writes_them()
    {
        Random random = new(3);
        var expected = new byte[JsonNumber.MaxLength];
        for (var i = 0; i < 50_000; i++)
        {
            byte[] literal = Encoding.ASCII.GetBytes(GenerateNumber(random));
            ReadOnlySpan<byte> written = expected.AsSpan(0, JsonNumber.Format(JsonNumber.ToDouble(literal), expected));
            System.Buffers.ArrayBufferWriter<byte> canonical = new();

            Assert.True(CanonicalJson.TryWrite(PayloadReader.Parse(literal), canonical, out _));
            Assert.Equal(written, canonical.WrittenSpan);
            Assert.Equal(written.SequenceEqual(literal), NumberLiteral.IsStable(literal));
        }
    }

    [Fact]
    public void Deepest_value_passes_and_one_more_level_is_refused_unless_a_repeated_field_replaces_it()
    {
        string deepest = new string('[', JsonNormalizer.MaxDepth) + new string(']', JsonNormalizer.MaxDepth);

        Assert.Equal(deepest, Store($" {deepest} "));
        Assert.Equal(MeshErrors.BadContent, Assert.Throws<MeshException>(() => Store($"[{deepest}]")).Code);
        Assert.Equal("""{"a":1}""", Store($$"""{"a":{{deepest}},"a":1}"""));

        static string Store(string body) => ApplicationJson.Write(RequestGuard.ParseValue(Encoding.UTF8.GetBytes(body))).ToString();
    }

    private static string Generate(Random random, int depth)
    {
        string space = random.Next(4) == 0 ? " \n" : "";
        IEnumerable<string> children = Enumerable.Range(0, random.Next(5)).Select(_ => Generate(random, depth - 1));
        return random.Next(depth == 0 ? 3 : 7) switch
        {
            0 => random.GetItems(Literals, 1)[0],
            1 => GenerateNumber(random),
            2 => Text(),
            3 or 4 => $"[{space}{string.Join($"{space},", children)}]",
            _ => $"{{{string.Join($",{space}", children.Select(child => $"{Text()}{space}:{child}"))}{space}}}",
        };

        string Text() => $"\"{random.GetItems(Names, 1)[0]}\"";
    }

    private static string GenerateNumber(Random random)
    {
        string sign = random.Next(3) == 0 ? "-" : "";
        string whole = Digits(random.Next(18)).TrimStart('0').PadLeft(1, '0');
        return random.Next(3) == 0 ? sign + whole : $"{sign}{whole}.{Digits(random.Next(1, 12))}";

        string Digits(int count) => random.GetString("00000123456789", count);
    }
}
