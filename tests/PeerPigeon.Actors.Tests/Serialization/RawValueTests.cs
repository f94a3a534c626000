using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests;

/// <summary>Values that stay in UTF-8 behave like their token trees.</summary>
public sealed class RawValueTests
{
    private static readonly string[] Names = ["\"a\"", "\"\\u0061\"", "\"A\"", "\"é\"", "\"\\u00e9\"", "\"\\ud800\"", "\"\"", "\"😀\"", "\"\\ud83d\\ude00\""];

    private static readonly string[] Scalars =
    [
        .. Names, "\"\\/\\n\"", "null", "true", "0", "-0", "-0.0", "1.0", "1.50", "1E3", "1e21", "1e+21", "1e999", "1e-999", "0.1e0",
        "25000000.12345678", "25000000.12345678e0", "100000000000000000000", "0.12345678901234567890123456789012345",
    ];

    [Fact]
    public void Normalizer_spells_every_value_as_the_tree_does()
    {
        Random random = new(1);
        for (var i = 0; i < 3000; i++)
        {
            RawJson json = Parse(Generate(random, depth: 3));
            Assert.Equal(RawJson.From(json.ToToken()).ToString(), JsonNormalizer.Normalize(json).ToString());
        }
    }

    [Fact]
    public void Value_in_the_usual_spelling_is_not_copied()
    {
        RawJson json = Parse($"{{{string.Join(',', Enumerable.Range(0, 100).Select(id => $"\"{id}\":[1.50,\"\\n\"]"))}}}");
        Assert.True(JsonNormalizer.Normalize(json).Utf8.Equals(json.Utf8));
    }

    [Fact]
    public void Typed_read_builds_no_tree_but_sees_changes_to_one()
    {
        Document document = new("n", RawTokens.Of(Parse("[1]")), DocumentSpace.Shared, default, 0, "v", NetworkName.Global, Verified: true);
        Document copy = document with { };
        Assert.Equal([1], document.GetValue<int[]>()!);
        Assert.IsType<JRaw>(document.Json.Raw);

        ((JArray)document.Value).Add(2);

        Assert.Equal([1, 2], copy.GetValue<int[]>()!);
        Assert.True(document == copy with { Value = document.Value });
        Assert.Equal(3, (document with { Value = 3 }).GetValue<int>());
    }

    private static RawJson Parse(string text) => PayloadReader.Parse(Encoding.UTF8.GetBytes(text));

    private static string Generate(Random random, int depth)
    {
        string comma = random.Next(4) == 0 ? " ,\n" : ",";
        IEnumerable<string> children = Enumerable.Range(0, random.Next(5)).Select(_ => Generate(random, depth - 1));
        return (depth == 0 ? 0 : random.Next(3)) switch
        {
            0 => Scalars[random.Next(Scalars.Length)],
            1 => $"[{string.Join(comma, children)}]",
            _ => $"{{{string.Join(comma, children.Select(child => $"{Names[random.Next(Names.Length)]}:{child}"))}}}",
        };
    }
}
