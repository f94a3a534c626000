using PeerPigeon.Cli.Join;

namespace PeerPigeon.Cli.Tests.Join;

public sealed class FileSenderTests
{
    [Theory]
    [InlineData("my report.pdf", "my report.pdf")]
    [InlineData("\"my report.pdf\"", "my report.pdf")]
    [InlineData("'my report.pdf'", "my report.pdf")]
    [InlineData(@"'Ann'\''s report.pdf'", "Ann's report.pdf")]
    public void A_pasted_path_loses_its_quotes(string typed, string path) => Assert.Equal(path, FileSender.PathOf(typed));

    [Fact]
    public void A_backslash_escapes_except_on_Windows() =>
        Assert.Equal(OperatingSystem.IsWindows() ? @"my\ report.pdf" : "my report.pdf", FileSender.PathOf(@"my\ report.pdf"));
}
