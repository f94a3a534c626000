using Microsoft.AspNetCore.Http;

namespace PeerPigeon.Dashboard.Tests.Pages;

/// <summary>The base URL of a page, with and without a reverse proxy.</summary>
public sealed class PageBaseTests
{
    [Theory]
    [InlineData("", "/", "./")]
    [InlineData("", "/network", "./")]
    [InlineData("", "/peer/file", "./../")]
    [InlineData("/dashboard", "", "./dashboard/")]
    [InlineData("/dashboard", "/", "./")]
    [InlineData("/a b/c:d", "", "./c:d/")]
    [InlineData("/dashboard", "/hub", "./")]
    public void Base_is_relative_to_the_page(string pathBase, string path, string expected) =>
        Assert.Equal(expected, PageBase.Of(Request(pathBase, path)));

    [Theory]
    [InlineData("/p2p", "/p2p/dashboard/")]
    [InlineData("/p2p/", "/p2p/dashboard/")]
    [InlineData("/a/b%20c", "/a/b%20c/dashboard/")]
    [InlineData("/dashboard", "./")]                        // the request has kept it
    [InlineData("/dash", "/dash/dashboard/")]
    [InlineData("/%00%zz", "/%00%zz/dashboard/")]
    [InlineData("/", "./")]
    [InlineData("p2p", "./")]
    [InlineData("//evil.example", "./")]
    [InlineData("/\\evil.example", "./")]
    [InlineData("/x/../..", "./")]
    [InlineData("/a, /b", "./")]
    [InlineData("/\"><script>", "./")]
    [InlineData("https://evil.example/", "./")]
    public void Prefix_is_used_only_if_it_is_a_plain_path(string header, string expected)
    {
        HttpRequest request = Request("/dashboard", "/hub");
        request.Headers[PageBase.Header] = header;
        Assert.Equal(expected, PageBase.Of(request));
    }

    [Fact]
    public void Overlong_prefix_is_ignored()
    {
        HttpRequest request = Request("", "/hub");
        request.Headers[PageBase.Header] = "/" + new string('a', PageBase.MaxPrefix);
        Assert.Equal("./", PageBase.Of(request));
    }

    private static HttpRequest Request(string pathBase, string path)
    {
        HttpRequest request = new DefaultHttpContext().Request;
        (request.PathBase, request.Path) = (new(pathBase), new(path));
        return request;
    }
}
