namespace PeerPigeon.Packages.Tests;

/// <summary>Runs a web project whose state directory is inside it, and then publishes it.</summary>
[Collection(nameof(Feed))]
public sealed class PublishedStateTests(Feed feed)
{
    private const string Web = "Microsoft.NET.Sdk.Web";
    private const string StartWarning = "is inside the project";
    private const string PublishWarning = "PIGEON001";
    private const string FixtureWarning = "PIGEON002";

    private static readonly (string, string) Program = ("Program.cs", PackageTests.Source("Stateful.cs"));

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Package_keeps_the_state_out_of_the_output_and_git_but_not_the_files_of_the_application()
    {
        (string, string)[] files = [Program, ("state/Ann's prices (1).json", "{}"), ("config/peer.json", "{}")];
        string project = feed.WriteProject("stateful", Web, "", files, ("PeerPigeon.AspNetCore", null));
        Assert.DoesNotContain(StartWarning, await Feed.DotnetAsync(project, "run", "-c", "Release"), StringComparison.Ordinal);
        Assert.Contains("peer.json", FilesIn(project, "state"), StringComparer.Ordinal);
        await File.WriteAllTextAsync(Path.Combine(project, "state", "network.json"), "{}");
        Directory.CreateDirectory(Path.Combine(project, "state", "before-restore-1"));
        await File.WriteAllTextAsync(Path.Combine(project, "state", "before-restore-1", "peer.json"), "{}");

        Assert.DoesNotContain("warning PIGEON", await PublishAsync(project), StringComparison.Ordinal);

        Assert.Equal(["Ann's prices (1).json"], FilesIn(project, "bin/Release/net11.0/state"));
        Assert.Equal(["Ann's prices (1).json"], FilesIn(project, "bin/published/state"));
        Assert.Equal(["peer.json"], FilesIn(project, "bin/published/config"));
        await Feed.RunAsync(project, "git", "init", "--quiet");
        Assert.Equal(
            "state/.gitignore\nstate/Ann's prices (1).json\n",
            await Feed.RunAsync(project, "git", "ls-files", "--others", "--exclude-standard", "state"));
    }

    [Theory]
    [InlineData("kept-fixture", "<PeerPigeonExcludeState>false</PeerPigeonExcludeState>", true)]
    [InlineData("dropped-fixture", "", false)]
    public async Task Requested_state_directory_is_copied_or_reported(string name, string property, bool isCopied)
    {
        string items = $"""
            <PropertyGroup>{property}</PropertyGroup>
            <ItemGroup><None Update="till/**" CopyToOutputDirectory="PreserveNewest" /></ItemGroup>
            """;
        (string, string)[] files = [("Program.cs", "return 0;"), .. StateIn("till")];
        string project = feed.WriteProject(name, "Microsoft.NET.Sdk", items, files, ("PeerPigeon.Actors", null));

        string output = await Feed.DotnetAsync(project, "build", "-c", "Release");

        Assert.Equal(isCopied, FilesIn(project, "bin").Contains("peer.json", StringComparer.Ordinal));
        Assert.Equal(!isCopied, output.Contains(FixtureWarning, StringComparison.Ordinal));
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Test_project_copies_and_embeds_its_state_fixture()
    {
        const string Items = """
            <PropertyGroup><IsTestProject>true</IsTestProject></PropertyGroup>
            <ItemGroup>
              <None Update="copied/**" CopyToOutputDirectory="PreserveNewest" />
              <EmbeddedResource Include="embedded/**" LogicalName="%(Filename)%(Extension)" />
            </ItemGroup>
            """;
        const string ListResources = """System.Console.Write(string.Join(' ', typeof(Program).Assembly.GetManifestResourceNames()));""";
        (string, string)[] files = [("Program.cs", ListResources), .. StateIn("copied"), .. StateIn("embedded")];
        string project = feed.WriteProject("test-fixture", "Microsoft.NET.Sdk", Items, files, ("PeerPigeon.Actors", null));

        string output = await Feed.DotnetAsync(project, "run", "-c", "Release");

        Assert.Contains("peer.json", FilesIn(project, "bin/Release/net11.0/copied"), StringComparer.Ordinal);
        Assert.Contains("peer.json", output, StringComparison.Ordinal);
        Assert.DoesNotContain(FixtureWarning, output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Project_reference_warns_until_the_targets_are_imported_and_a_published_key_that_is_in_use_stays()
    {
        string reference = $"""
            <PropertyGroup><BuildProjectReferences>false</BuildProjectReferences></PropertyGroup>
            <ItemGroup><ProjectReference Include="{Repository.PathOf("src/PeerPigeon.Actors/PeerPigeon.Actors.csproj")}" /></ItemGroup>
            """;
        string project = feed.WriteProject("referencing", Web, reference, [Program]);
        await Feed.DotnetAsync(project, "restore", "--no-dependencies");
        await PublishAsync(project);
        Assert.Contains(StartWarning, await Feed.DotnetAsync(project, "bin/published/referencing.dll"), StringComparison.Ordinal);
        await PublishAsync(project);
        Assert.Contains("peer.json", FilesIn(project, "bin/Release/net11.0/state"), StringComparer.Ordinal);
        await Feed.DotnetAsync(Path.Combine(project, "bin", "published"), "referencing.dll");

        string import = $"""<Import Project="{Repository.PathOf("build/PeerPigeon.Actors.targets")}" />""";
        feed.WriteProject("referencing", Web, reference + import, [Program]);

        Assert.Contains(PublishWarning, await PublishAsync(project), StringComparison.Ordinal);
        Assert.Contains("peer.json", FilesIn(project, "bin/published/state"), StringComparer.Ordinal);
        Assert.Empty(FilesIn(project, "bin/Release/net11.0/state"));
        Assert.DoesNotContain(StartWarning, await Feed.DotnetAsync(project, "bin/published/referencing.dll"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Clean_keeps_a_copied_key_that_is_in_use()
    {
        string[] withoutTargets = ["-c", "Release", "-p:ExcludeRestorePackageImports=true"];
        string project = feed.WriteProject("cleaned", Web, "", [Program], ("PeerPigeon.Actors", null));
        await Feed.DotnetAsync(project, ["run", .. withoutTargets]);
        await Feed.DotnetAsync(project, ["build", .. withoutTargets]);
        await Feed.DotnetAsync(Path.Combine(project, "bin/Release/net11.0"), "cleaned.dll");

        await Feed.DotnetAsync(project, "clean", "-c", "Release");

        Assert.DoesNotContain("cleaned.dll", FilesIn(project, "bin"), StringComparer.Ordinal);
        Assert.Equal(await File.ReadAllTextAsync($"{project}/state/peer.json"), await File.ReadAllTextAsync($"{project}/bin/Release/net11.0/state/peer.json"));
    }

    private static (string, string)[] StateIn(string folder) =>
        [($"{folder}/peer.json", "{}"), ($"{folder}/preferences.json", "{}"), ($"{folder}/records.db", "")];

    private static Task<string> PublishAsync(string project) =>
        Feed.DotnetAsync(project, "publish", "--no-restore", "-c", "Release", "-o", "bin/published");

    private static string[] FilesIn(string project, string folder) =>
        [.. new DirectoryInfo(Path.Combine(project, folder)).EnumerateFiles("*", SearchOption.AllDirectories).Select(file => file.Name)];
}
