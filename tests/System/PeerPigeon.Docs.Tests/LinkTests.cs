using System.Text.RegularExpressions;

namespace PeerPigeon.Docs.Tests;

public sealed partial class LinkTests
{
    [Fact]
    public void Relative_links_point_to_existing_files_and_headings()
    {
        Dictionary<string, HashSet<string>> anchors =
            Repository.Pages.ToDictionary(page => Path.GetFullPath(Repository.PathOf(page)), DocPage.Anchors);
        (string Page, string Target)[] links = [.. Repository.Pages.SelectMany(page => DocPage.Prose(page)
            .SelectMany(line => Link().Matches(line))
            .Select(link => (page, link.Groups["target"].Value)))];
        string[] broken = [.. links.Where(link => !Exists(link.Page, link.Target)).Select(link => $"{link.Page}: {link.Target}")];

        Assert.NotEmpty(links);
        Assert.True(broken.Length == 0, $"Broken links:\n{string.Join('\n', broken)}");

        bool Exists(string page, string target)
        {
            string[] parts = target.Split('#', 2);
            string path = Path.GetFullPath(Repository.PathOf(parts[0].Length == 0 ? page : $"{page}/../{parts[0]}"));
            return parts is [_, string anchor] ? anchors.GetValueOrDefault(path)?.Contains(anchor) == true : Path.Exists(path);
        }
    }

    [Fact]
    public void An_index_links_every_page()
    {
        string[] indexes = ["docs/README.md", "docs/internals/README.md"];
        string[] pages = [.. Repository.Pages.Where(page => page.Split('/') is ["docs", _] or ["docs", _, _]).Except(indexes)];
        IEnumerable<string> linked =
            from index in indexes
            from link in Link().Matches(File.ReadAllText(Repository.PathOf(index)))
            select Path.GetFullPath(Repository.PathOf($"{index}/../{link.Groups["target"].Value}"));

        Assert.NotEmpty(pages);
        Assert.Empty(pages.Select(page => Path.GetFullPath(Repository.PathOf(page))).Except(linked));
    }

    [Fact]
    public void Pages_that_error_messages_and_comments_name_exist()
    {
        string[] pages = [.. Repository.SourcesOf("src").SelectMany(file => PagePath().Matches(File.ReadAllText(file))).Select(page => page.Value)];

        Assert.NotEmpty(pages);
        Assert.Empty(pages.Except(Repository.Pages));
    }

    [Theory]
    [InlineData("Who may use it?", "who-may-use-it")]
    [InlineData("`dht_query` of PeerPigeon 1.1.3", "dht_query-of-peerpigeon-113")]
    [InlineData("GET /api/dht/{key}", "get-apidhtkey")]
    public void Anchors_follow_the_rules_of_GitHub(string heading, string anchor) => Assert.Equal(anchor, DocPage.AnchorOf(heading));

    [GeneratedRegex(@"\]\((?!https?:|mailto:)(?<target>[^)\s]+)\)", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Link();

    [GeneratedRegex(@"docs/[\w/-]+\.md", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex PagePath();
}
