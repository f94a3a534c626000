namespace PeerPigeon.Packages.Tests;

/// <summary>PeerPigeon.Testing and the kit work beside xUnit 3 and Akka.Hosting.TestKit, whose types collide with those of xUnit 2.</summary>
[Collection(nameof(Feed))]
public sealed class Xunit3Tests(Feed feed)
{
    [Fact]
    public async Task Fleet_sample_is_tested_through_an_outage_in_under_40_lines()
    {
        string outage = Repository.PathOf("docs/samples/Fleet.Tests/OutageTests.cs");
        string kit = Path.Combine(AppContext.BaseDirectory, "Programs", "HostingKitTests.cs");
        await FleetProject.BuildAsync(feed);

        // The framework supplies Microsoft.Extensions.*. Akka.Hosting.TestKit asks for versions of those that the repository does not restore.
        string project = feed.WriteProject(
            "xunit3", "Microsoft.NET.Sdk",
            $"""
            <ItemGroup>
              <FrameworkReference Include="Microsoft.AspNetCore.App" />
              <ProjectReference Include="../{FleetProject.Name}/{FleetProject.Name}.csproj" />
              <Using Include="Xunit" />
            </ItemGroup>
            """,
            new[] { outage, kit }.Select(file => (Path.GetFileName(file), File.ReadAllText(file))),
            ("PeerPigeon.Testing", null), FleetProject.Pinned("xunit.v3"), FleetProject.Pinned("Akka.Hosting.TestKit"));

        string output = await Feed.DotnetAsync(project, "run", "-c", "Release");

        Assert.Contains("Total: 2, Errors: 0, Failed: 0, Skipped: 0", output, StringComparison.Ordinal);
        Assert.InRange((await File.ReadAllLinesAsync(outage)).Length, 1, 39);
    }

    [Fact]
    public async Task Test_in_the_readme_of_the_kit_for_xUnit_3_passes()
    {
        const string Package = "PeerPigeon.TestKit.Xunit3";
        string project = feed.WriteProject(
            "xunit3-kit", "Microsoft.NET.Sdk", "", [("PriceTests.cs", PackageTests.Code(Package))], (Package, null), FleetProject.Pinned("xunit.v3"));

        string output = await Feed.DotnetAsync(project, "run", "-c", "Release");

        Assert.Contains("Total: 1, Errors: 0, Failed: 0, Skipped: 0", output, StringComparison.Ordinal);
    }
}
