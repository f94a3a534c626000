using Xunit.Abstractions;

namespace PeerPigeon.Packages.Tests;

/// <summary>Follows the tutorial outside the repository, with the packages and the tool. A network namespace keeps its fixed ports free.</summary>
[Collection(nameof(Feed))]
public sealed class TutorialTests(Feed feed, ITestOutputHelper output)
{
    private const string Page = "docs/start/getting-started.md", Expected = "# ";

    [RoutersFact]
    [Trait("Tier", "Commit")]
    public async Task Every_command_succeeds_and_prints_what_its_comments_show()
    {
        // The fixture has packed the solution, which is all that the first block does.
        DocBlock[] blocks = [.. DocPage.Blocks(Page)];
        Assert.Equal(["dotnet pack PeerPigeon.Actors.sln -c Release -o ~/pigeon/feed", "cd ~/pigeon"], DocPage.Commands(blocks[0]));
        string directory = feed.CreateDirectoryWithoutSources("tutorial");
        await using NatLab lab = await NatLab.CreateAsync("""
            peers { terminal {} }
            machines { laptop { runs = [hub, terminal] } }
            """);
        Terminal terminal = new(lab, "terminal", directory);

        foreach (DocBlock block in blocks[1..])
        {
            if (block.Info.Split(' ') is [_, string file])
            {
                await File.WriteAllLinesAsync(Path.Combine(directory, file), block.Lines);
                continue;
            }

            foreach (string line in block.Lines)
                await (line.StartsWith(Expected, StringComparison.Ordinal) ? terminal.ExpectAsync(line[Expected.Length..]) : terminal.RunAsync(line));
        }

        await terminal.RunAsync("wait");
        output.WriteLine(lab.Log);
        Assert.DoesNotMatch("Unhandled exception|Denied: member|fail:", lab.Log);
    }
}
