using static PeerPigeon.Hocon.Tests.Reading;

namespace PeerPigeon.Hocon.Tests;

[Trait("Tier", "Commit")]
public sealed class HoconMergeTests
{
    [Theory]
    [InlineData("a { x = 1 }\na { y = 2 }", "a {\n  x = 1\n  y = 2\n}\n")]
    [InlineData("a.x = 1\na.y = 2\na.x = 3", "a {\n  x = 3\n  y = 2\n}\n")]
    [InlineData("a = { x = 1 } { y = 2 } { x = 4 }", "a {\n  x = 4\n  y = 2\n}\n")]
    [InlineData("a = 1\na { x = 1 }", "a {\n  x = 1\n}\n")]
    [InlineData("a { x = 1 }\na = 1", "a = 1\n")]
    [InlineData("a { x = 1 }\na = null\na { y = 2 }", "a {\n  y = 2\n}\n")]
    [InlineData("a { b { x = 1 } }\na.b.y = 2", "a {\n  b {\n    x = 1\n    y = 2\n  }\n}\n")]
    [InlineData("a = [1]\na += 2\na += 3", "a = [1, 2, 3]\n")]
    [InlineData("a += 1\na += 2", "a = [1, 2]\n")]
    [InlineData("a += { x = 1 }", "a = [{\n  x = 1\n}]\n")]
    [InlineData("a { b += 1 }\na { b += 2 }", "a {\n  b = [1, 2]\n}\n")]
    public void Later_keys_win_and_objects_merge(string hocon, string expected) =>
        Assert.Equal(expected, Written(hocon));

    [Fact]
    public void Two_hundred_thousand_appends_are_one_array() =>
        Assert.Equal(200_000, Settings(string.Concat(Enumerable.Repeat("a += 1\n", 200_000))).GetStringList("a").Count);
}
