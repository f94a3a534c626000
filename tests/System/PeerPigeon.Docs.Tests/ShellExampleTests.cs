using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.RegularExpressions;
using PeerPigeon.Cli.CommandLine;

namespace PeerPigeon.Docs.Tests;

/// <summary>Parses the commands that <see cref="DocumentationTests"/> cannot run, such as those that need a second machine.</summary>
public sealed partial class ShellExampleTests
{
    // Shared options remember every command tree that was built, so each further tree slows down all later ones.
    private static readonly RootCommand Root = CliPage.CreateRoot();

    [Fact]
    public void Every_pigeon_command_that_is_not_run_parses()
    {
        string[] errors = [..
            from page in Repository.Pages
            from block in DocPage.Blocks(page)
            where block.Info is "sh" or "bash" or "powershell"
            from command in DocPage.Commands(block)
            from error in ErrorsOf(command)
            select $"{page}:{block.Line}: {command}: {error}"];

        Assert.True(errors.Length == 0, string.Join('\n', errors));
    }

    [Fact]
    public void Every_project_that_a_command_names_exists()
    {
        string[] paths = [..
            from page in Repository.Pages
            from block in DocPage.Blocks(page)
            from command in DocPage.Commands(block)
            where command.Contains("dotnet ", StringComparison.Ordinal)
            from word in command.Split(' ')
            where word.Split('/') is ["src" or "tests", _] or ["docs", "samples", ..] || word.EndsWith(".sln", StringComparison.Ordinal)
            select word];

        Assert.NotEmpty(paths);
        Assert.All(paths, path => Assert.True(Path.Exists(Repository.PathOf(path))));
    }

    [Theory]
    [InlineData("pigeon-hub.service")]
    [InlineData("pigeon-peer.service")]
    public void Command_of_a_systemd_unit_parses_and_reads_the_credentials_that_the_unit_loads(string name)
    {
        string[] unit = [.. DocPage.Commands(new("ini", 1, [.. Repository.LinesOf($"docs/samples/systemd/{name}")]))];
        string command = ValuesOf("ExecStart=").Single();

        Assert.Matches(Invocation(), command);
        Assert.Empty(ErrorsOf(command.Replace("%S", "/var/lib", StringComparison.Ordinal)));
        Assert.Equal(
            ValuesOf("LoadCredential=").Select(credential => $"%d/{credential.Split(':')[0]}"),
            command.Split(' ').Where(word => word.StartsWith("%d/", StringComparison.Ordinal)));

        IEnumerable<string> ValuesOf(string key) =>
            unit.Where(line => line.StartsWith(key, StringComparison.Ordinal)).Select(line => line[key.Length..]);
    }

    [Theory]
    [InlineData("pigeon hub --token-file missing.token --lisen x")]
    [InlineData("date | pigeon stor put a -")]
    [InlineData("NO_COLOR=1 dotnet artifacts/pigeon/pigeon.dll init > log")]
    [InlineData("dotnet run --project src/PeerPigeon.Cli -c Release -- dmeo")]
    public void Invalid_command_is_reported(string command) => Assert.Single(ErrorsOf(command));

    private static IEnumerable<string> ErrorsOf(string command) => Invocation().Matches(command)
        .Select(match => match.Groups["word"].Captures.Select(word => word.Value).ToArray())
        .Select(words => Root.Parse(words, new ParserConfiguration { ResponseFileTokenReplacer = null }))
        .Where(parsed => !parsed.Errors.All(IsMissingFile) || ParseErrors.HasUnknownVerb(parsed))
        .Select(parsed => parsed.Errors.FirstOrDefault(error => !IsMissingFile(error))?.Message ?? ParseErrors.Describe(parsed));

    // Examples name files that only the reader has.
    private static bool IsMissingFile(ParseError error) => error.Message.Contains("is not a file", StringComparison.Ordinal);

    [GeneratedRegex(
        """
        ( (^|[|;&(]) \s* (\w+=\S+\s+)* (\S*/)?pigeon | pigeon\.dll | peerpigeon/pigeon | run\s--project\ssrc/PeerPigeon\.Cli\s.*?--(?=\s) )
        ( \s+ ( '(?<word>[^']*)' | "(?<word>[^"]*)" | (?!\d>)(?<word>[^\s|;&<>)]+) ) )+
        """,
        RegexOptions.ExplicitCapture | RegexOptions.IgnorePatternWhitespace, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Invocation();
}
