using System.Globalization;
using System.Text.RegularExpressions;

namespace PeerPigeon.Docs.Tests;

public sealed partial class LineLengthTests
{
    private const string Setting = "max_line_length = ";

    public static TheoryData<string> Projects => [.. ((string[])["src", "tests", "tests/Support", "tests/System"])
        .SelectMany(folder => Directory.GetDirectories(Repository.PathOf(folder), "PeerPigeon.*"))
        .Select(path => Path.GetRelativePath(Repository.Root, path))
        .Append("tests/Support/Shared")];

    // String literals do not count, because an unbroken string is easier to search for.
    [Theory]
    [MemberData(nameof(Projects))]
    public void No_line_of_a_project_is_longer_than_the_editor_settings_allow(string project)
    {
        string setting = Repository.LinesOf(".editorconfig").First(line => line.StartsWith(Setting, StringComparison.Ordinal));
        int most = int.Parse(setting[Setting.Length..], CultureInfo.InvariantCulture);

        Assert.Empty(Repository.SourcesOf(project)
            .SelectMany(path => Multiline().Replace(File.ReadAllText(path).ReplaceLineEndings("\n"), "\"\"").Split('\n')
                .Where(line => line.Length > most && Text().Replace(line, "\"\"").Length > most)
                .Select(line => $"{Path.GetFileName(path)}: {line.Trim()}")));
    }

    [GeneratedRegex("\"{3,}\n.*?\n *\"{3,}", RegexOptions.Singleline, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Multiline();

    [GeneratedRegex("\"{3,}.*?\"{3,}|@?\"(\\\\.|\"\"|[^\"\\\\])*\"", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Text();
}
