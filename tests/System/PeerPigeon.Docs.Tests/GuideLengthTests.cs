namespace PeerPigeon.Docs.Tests;

public sealed class GuideLengthTests
{
    private const int MaxWords = 35_000;

    private static readonly string[] LookUpPages = ["docs/protocol.md", "docs/wire-protocol.md", "docs/settings.md"];

    // Counts like wc -w, including code blocks and tables.
    [Fact]
    public void Guides_stay_under_35000_words()
    {
        int[] counts = [.. Repository.Pages.Where(page => Path.GetDirectoryName(page) == "docs").Except(LookUpPages)
            .Select(page => File.ReadAllText(Repository.PathOf(page)).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries).Length)];

        Assert.NotEmpty(counts);
        Assert.True(counts.Sum() < MaxWords, $"The guides have {counts.Sum()} words; cut repetition, or move look-up material to docs/reference");
    }
}
