namespace PeerPigeon.Protocol.Tests;

public sealed class SpellingTests
{
    [Theory]
    [InlineData("Zu\u0308rich", "Z\u00fcrich")]
    [InlineData("\u212b", "\u00c5")]                                      // a sign that stands for a letter
    [InlineData("a\u0302\u0323", "\u1ead")]                               // marks in either order
    [InlineData("\u00e2\u0323", "\u1ead")]
    [InlineData("q\u0307\u0323", "q\u0323\u0307")]                        // reordered, but not composed
    [InlineData("a\u0305\u0301", "a\u0305\u0301")]                        // blocked by a mark of the same class
    [InlineData("\u09df", "\u09af\u09bc")]                                // excluded from composition
    [InlineData("\u1112\u1161\u11ab\u1100\u1173\u11af", "\ud55c\uae00")]
    [InlineData("\u304b\u3099", "\u304c")]
    [InlineData("\U0002f800", "\u4e3d")]
    [InlineData("\u0301e", "\u0301e")]
    [InlineData("\ufb01\U0001f600", "\ufb01\U0001f600")]                  // compatibility forms stay
    public void Topics_and_names_are_compared_in_NFC(string typed, string composed)
    {
        Assert.Equal((composed, composed), (Topics.Normalize(typed), Topics.Normalize(composed)));
        Assert.True(Topics.Matches($"files.{typed}.>", $"files.{composed}.new") && Topics.Matches($"files.{composed}", $"files.{typed}"));
        Assert.True(Topics.Overlap($"*.{typed}", $"files.{composed}"));
        Assert.Single(new HashSet<string>([typed, composed], Labels.NameComparer));
    }

    [Fact]
    public void ASCII_topic_is_not_copied() => Assert.Same("orders.new", Topics.Normalize("orders.new"));

    [Theory]
    [InlineData("#")]
    [InlineData("home/#")]
    [InlineData("home/+")]
    [InlineData("+/kitchen/lamp")]
    [InlineData("stock.usd.#")]
    [InlineData("stock.+.nyse")]
    public void Wildcard_of_another_broker_is_refused_in_a_pattern_but_readable_on_the_wire(string pattern)
    {
        Assert.Contains("'*' for one token", Topics.ValidateInput(pattern, allowsWildcards: true), StringComparison.Ordinal);
        Assert.Null(Topics.Validate(pattern, allowsWildcards: true));
    }

    [Theory]
    [InlineData("lang.c#")]
    [InlineData("lang.c++.news")]
    [InlineData("sms.+4930123")]
    [InlineData("chat.#general")]
    [InlineData("calc.+")]
    [InlineData("home/kitchen/lamp")]
    public void Plus_and_hash_remain_ordinary_characters(string pattern) => Assert.Null(Topics.ValidateInput(pattern, allowsWildcards: true));

    [Theory]
    [InlineData("ZONE", "west", "zone", "west", true)]
    [InlineData("ssd", "True", "ssd", "true", true)]
    [InlineData("ssd", "false", "ssd", "False", true)]
    [InlineData("zone", "west ", "zone", "west", true)]
    [InlineData("city", "Ko\u0308ln", "city", "K\u00f6ln", true)]
    [InlineData("zone", "West", "zone", "west", false)]
    [InlineData("ssd", "true", "ssd", "false", false)]
    [InlineData("zone", "west", "area", "west", false)]
    public void Tag_matches_in_the_spellings_that_configuration_produces(string key, string value, string wantedKey, string wanted, bool matches) =>
        Assert.Equal(matches, Labels.HasTag(new Dictionary<string, string>(StringComparer.Ordinal) { [key] = value }, wantedKey, wanted));
}
