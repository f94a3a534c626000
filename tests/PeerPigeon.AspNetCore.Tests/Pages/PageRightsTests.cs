namespace PeerPigeon.AspNetCore.Tests.Pages;

public sealed class PageRightsTests
{
    [Theory]
    [InlineData("menu", "menu", true)]
    [InlineData("menu", "menu2", false)]
    [InlineData("menu", "menu/secret", false)]
    [InlineData("menu/*", "menu/milk", true)]
    [InlineData("menu/*", "menu.milk", false)]
    [InlineData("menu/*", "menu/milk/cost", false)]
    [InlineData("menu/*", "menu/", false)]
    [InlineData("menu.*.price", "menu.milk.price", true)]
    [InlineData("menu.*.price", "menu.a/b.price", false)]
    [InlineData("menu/>", "menu/milk/cost.json", true)]
    [InlineData("menu/>", "menu", false)]
    [InlineData("menu", "@owner/menu", false)]
    [InlineData("menu", "*", false)]
    public void Pattern_of_documents_matches_by_token(string pattern, string name, bool matches) =>
        Assert.Equal(matches, DocumentPatterns.Matches(DocumentPatterns.Check(pattern), name));

    [Theory]
    [InlineData("menu*")]
    [InlineData(">/menu")]
    [InlineData("")]
    public void Invalid_pattern_throws_where_it_is_granted(string pattern)
    {
        Assert.Throws<ArgumentException>(() => new PageRights { Watch = [pattern] });
        Assert.Throws<ArgumentException>(() => new PageRights { Ask = [pattern] });
    }

    [Theory]
    [InlineData("*")]
    [InlineData("app.example.com")]
    [InlineData("https://app.example.com/page")]
    public void Text_that_is_not_an_origin_is_refused(string origin) =>
        Assert.Contains(origin, Assert.Throws<ArgumentException>(() => new PeerPigeonPagesOptions { AllowedOrigins = [origin] }).Message);
}
