namespace PeerPigeon.Packages.Tests;

/// <summary>Builds and runs the README's service. A network namespace keeps its fixed ports free.</summary>
[Collection(nameof(Feed))]
public sealed class ReadmeServiceTests(Feed feed)
{
    [RoutersFact]
    public async Task One_service_calls_the_other()
    {
        string program = string.Join('\n', DocPage.Block("README.md", "AddPeerPigeon").Lines);
        string[] commands = [.. DocPage.Commands(DocPage.Block("README.md", "--peer alice"))];
        string assembly = await feed.BuildAsync("readme", "Microsoft.NET.Sdk.Web", [("Program.cs", program)], ("PeerPigeon.Actors", null));
        string directory = Path.GetDirectoryName(assembly)!;
        await feed.InstallToolAsync("PeerPigeon.Cli", Path.Combine(directory, "tool"));
        await using NatLab lab = await NatLab.CreateAsync("""
            peers { alice {}, bob {} }
            machines { laptop { runs = [hub, alice, bob] } }
            """);

        lab.Start("hub", new(Path.Combine(directory, "tool", "pigeon"), ["hub"]));
        foreach (string[] arguments in commands[..^1].Select(command => command.Split(" -- ")[1].Split(' ')))
            lab.Start(arguments[^1], new("dotnet", [assembly, .. arguments]) { WorkingDirectory = directory });

        await lab.ExpectAsync("alice", commands[^1].Split(":5000/")[1], "Hello alice, this is bob");
    }
}
