namespace PeerPigeon.Protocol.Tests;

public class NetworkNameTests
{
    [Theory]
    [InlineData("global", "global", true)]
    [InlineData("gaming", "gaming", true)]
    [InlineData("gaming", "Gaming", false)]
    [InlineData("global", "not:a name", false)]
    [InlineData("global", "", false)]
    [InlineData("global", null, false)]
    public void Name_compares_with_text_in_either_order(string value, string? text, bool isEqual)
    {
        NetworkName name = NetworkName.Parse(value);

        Assert.Equal(isEqual, name == text);
        Assert.Equal(isEqual, text == name);
        Assert.Equal(!isEqual, name != text);
        Assert.Equal(!isEqual, text != name);
    }

    [Fact]
    public void Private_name_equals_the_text_that_the_user_specified_but_not_the_open_network()
    {
        NetworkName name = NetworkName.Parse("family").KnownAs("derived");

        Assert.True(name == "family");
        Assert.False(name == "derived");
        Assert.False(name == NetworkName.Parse("family"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Comparisons_with_null_and_default_do_not_use_the_text(bool hasValue)
    {
        NetworkName? name = hasValue ? NetworkName.Global : null;

        Assert.True(NetworkName.Global == default);
        Assert.Equal(hasValue, name != null);
        Assert.Equal(hasValue, name != default);
        Assert.Equal(hasValue, name == NetworkName.Global);
        Assert.Equal(hasValue, name == "global");
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("global")]
    public void Null_empty_and_global_are_the_global_network(string? text)
    {
        Assert.Equal(NetworkName.Global, NetworkName.Parse(text));
        Assert.True(NetworkName.Parse(text).IsGlobal);
    }

    [Theory]
    [InlineData("gaming")]
    [InlineData("Global")]
    [InlineData(" ")]
    [InlineData("équipe-😀")]
    [InlineData("0123456789012345678901234567890123456789012345678901234567890123")]
    public void Names_are_kept_as_they_are(string text) => Assert.Equal(text, NetworkName.Parse(text).Value);

    [Theory]
    [InlineData("01234567890123456789012345678901234567890123456789012345678901234", "64")]
    [InlineData("a:b", "':'")]
    [InlineData("a\nb", "control")]
    [InlineData("a\u0085b", "control")]
    [InlineData("a\u007f", "control")]
    public void Invalid_names_are_rejected_with_the_reason(string text, string reason)
    {
        Assert.False(NetworkName.TryParse(text, out _, out string? error));
        Assert.Contains(reason, error, StringComparison.Ordinal);
    }

    [Fact]
    public void Half_a_surrogate_pair_is_refused()
    {
        Assert.False(NetworkName.TryParse("a\ud83d", out _, out _));
        Assert.False(NetworkName.TryParse("\ude00\ud83d", out _, out _));
    }

    [Fact]
    public void Names_that_differ_in_case_or_composition_differ()
    {
        Assert.NotEqual(NetworkName.Parse("Work"), NetworkName.Parse("work"));
        Assert.NotEqual(NetworkName.Parse("caf\u00e9"), NetworkName.Parse("cafe\u0301"));
        Assert.True(NetworkName.Parse("Work") < NetworkName.Parse("work"));
    }
}
