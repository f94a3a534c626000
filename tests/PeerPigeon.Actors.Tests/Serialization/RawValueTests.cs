using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests;

/// <summary>Values that stay in UTF-8 behave like their token trees.</summary>
public sealed class RawValueTests
{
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
}
