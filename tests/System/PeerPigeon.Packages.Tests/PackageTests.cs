using System.Diagnostics;
using System.Runtime.InteropServices;

namespace PeerPigeon.Packages.Tests;

/// <summary>Builds and runs projects against the packed NuGet packages, as a user would.</summary>
[Collection(nameof(Feed))]
public sealed class PackageTests(Feed feed)
{
    private const string Console = "Microsoft.NET.Sdk";
    private const string Web = "Microsoft.NET.Sdk.Web";

    [UnixTheory("a signal stops the service")]
    [InlineData("PeerPigeon.Actors", "/", 404)]
    [InlineData("PeerPigeon.Hub", "/networks", 200)]
    [InlineData("PeerPigeon.AspNetCore", "/api/status", 200)]
    [InlineData("PeerPigeon.Dashboard", "/", 200)]
    public async Task Service_in_the_package_readme_runs(string package, string path, int status)
    {
        string assembly = await feed.BuildAsync($"page-{package}", Web, [("Program.cs", Code(package))], (package, null));

        await using RunningService service = await RunningService.StartAsync(assembly, "Development");

        Assert.Equal(status, (await service.GetAsync(path)).Status);
        Assert.Equal(0, await service.StopAsync());
    }

    [UnixFact("a signal stops the service")]
    public async Task Cluster_node_in_the_package_readme_runs()
    {
        const string Package = "PeerPigeon.Hub.Cluster";
        string assembly = await feed.BuildAsync(
            "page-cluster", Web, [("Program.cs", Code(Package))], (Package, null), FleetProject.Pinned("Akka.Cluster.Hosting"),
            FleetProject.Pinned("LightningDB"));

        await using RunningService service = await RunningService.StartAsync(assembly);

        Assert.Equal(200, (await service.GetAsync("/health/live")).Status);
        Assert.Equal(0, await service.StopAsync());
    }

    [Theory]
    [InlineData("PeerPigeon.Hocon", "00:00:02")]
    [InlineData("PeerPigeon.Protocol", "5ec7c0a1")]
    [InlineData("PeerPigeon.Core", "00:00:0")]
    [InlineData("PeerPigeon.Storage", "the file is sound")]
    [InlineData("PeerPigeon.Testing", "anna waits in global")]
    [InlineData("PeerPigeon.Transport", "True")]
    [InlineData("PeerPigeon.WebRtc", "hello")]
    public async Task Program_in_the_package_readme_runs(string package, string prints)
    {
        string assembly = await feed.BuildAsync($"page-{package}", Console, [("Program.cs", Code(package))], (package, null));

        Assert.Contains(prints, await Feed.DotnetAsync(Path.GetDirectoryName(assembly)!, assembly), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Outbox_and_inbox_in_the_package_readme_run()
    {
        const string Package = "PeerPigeon.EntityFrameworkCore";
        string assembly = await feed.BuildAsync(
            "page-outbox", Web, [("Program.cs", Code(Package))], (Package, null), FleetProject.Pinned("Microsoft.EntityFrameworkCore.Sqlite"));

        Assert.Contains("booked 1041", await Feed.DotnetAsync(Path.GetDirectoryName(assembly)!, assembly), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Test_in_the_test_kit_readme_passes()
    {
        string assembly = await feed.BuildAsync(
            "page-testkit",
            Console,
            [("FallbackTests.cs", Code("PeerPigeon.TestKit"))],
            ("PeerPigeon.TestKit", null),
            FleetProject.Pinned("Microsoft.NET.Test.Sdk"),
            FleetProject.Pinned("xunit"),
            FleetProject.Pinned("xunit.runner.visualstudio"));

        Assert.Contains("Passed!", await Feed.DotnetAsync(Path.GetDirectoryName(assembly)!, "test", assembly), StringComparison.Ordinal);
    }

    [UnixFact("a signal stops the service")]
    public async Task Service_with_statement_lambdas_can_resolve_its_mesh_right_after_Build()
    {
        string assembly = await feed.BuildAsync("statements", Web, [("Program.cs", Source("StatementLambdas.cs"))], ("PeerPigeon.Actors", null));

        await using RunningService service = await RunningService.StartAsync(assembly);

        Assert.Equal((200, "team-alpha"), await service.GetAsync("/"));
        Assert.Equal(0, await service.StopAsync());
    }

    [UnixFact("a signal stops the service")]
    public async Task A_service_with_an_actor_system_of_its_own_adds_the_mesh_in_one_line()
    {
        string assembly = await feed.BuildAsync(
            "own-akka",
            Web,
            [("Program.cs", Source("OwnAkka.cs"))],
            ("PeerPigeon.Actors", null),
            FleetProject.Pinned("Akka.Cluster.Hosting"),
            FleetProject.Pinned("Akka.Persistence.Hosting"),
            FleetProject.Pinned("LightningDB"));

        await using RunningService service = await RunningService.StartAsync(assembly);

        Assert.Equal((200, "order 8 for orders, cluster is up"), await service.GetAsync("/"));
        Assert.Equal(0, await service.StopAsync());
    }

    [UnixFact("a signal stops the service")]
    public async Task The_sample_service_runs_on_packages()
    {
        string sample = Repository.PathOf("docs/samples/ChatService");
        string assembly = await feed.BuildAsync(
            "chat", Web, Directory.EnumerateFiles(sample, "*.cs").Select(file => (Path.GetFileName(file), File.ReadAllText(file))),
            ("PeerPigeon.AspNetCore", null));

        await using RunningService service = await RunningService.StartAsync(assembly, "Development");

        Assert.Equal((200, "[]"), await service.GetAsync("/chat"));
        Assert.Equal(0, await service.StopAsync());
    }

    [Fact]
    public async Task A_service_published_as_one_trimmed_file_sends_messages_and_keeps_documents()
    {
        const string Order = """{"Id":7,"Price":1.10,"Items":["tea"],"Notes":{"door":2}}""";
        string properties = DocPage.Blocks("docs/operate/deployment.md")
            .Select(block => string.Join('\n', block.Lines))
            .Single(text => text.Contains("<PublishTrimmed>", StringComparison.Ordinal));
        string project = feed.WriteProject("published", Web, properties, [("Program.cs", Source("Published.cs"))], ("PeerPigeon.AspNetCore", null));
        if (Feed.OfflinePackages is null)
        {
            // The service sees only packages that the repository has restored, and a build needs neither the trimmer nor the runtime packs.
            await Feed.DotnetAsync(
                Repository.Root, "restore", "src/PeerPigeon.Cli", $"-p:RuntimeIdentifier={RuntimeInformation.RuntimeIdentifier}",
                "-p:PublishSingleFile=true", "-p:SelfContained=true", "--artifacts-path", $"{project}-restore", "-v", "quiet");
        }

        ProcessStartInfo publish = new("dotnet", "publish -c Release --use-current-runtime -o out -v quiet -p:RunAnalyzers=false")
        {
            WorkingDirectory = project,
        };
        // The trimmer is a short-lived process: these two settings save about a quarter of its CPU time.
        (publish.Environment["DOTNET_TieredPGO"], publish.Environment["DOTNET_gcConcurrent"]) = ("0", "0");
        await Feed.RunAsync(publish);
        string file = OperatingSystem.IsWindows() ? "published.exe" : "published";
        string elsewhere = Directory.CreateDirectory(Path.Combine(project, "elsewhere")).FullName;
        File.Copy(Path.Combine(project, "out", file), Path.Combine(elsewhere, file));
        ProcessStartInfo start = new(Path.Combine(elsewhere, file)) { WorkingDirectory = elsewhere };
        start.Environment["DOTNET_BUNDLE_EXTRACT_BASE_DIR"] = Path.Combine(project, "extracted");

        string firstRun = await Feed.RunAsync(start), secondRun = await Feed.RunAsync(start);

        Assert.Contains($"message: {Order}", firstRun, StringComparison.Ordinal);
        Assert.Contains($"reply: {Order}", firstRun, StringComparison.Ordinal);
        Assert.Contains($"document: {Order}", firstRun, StringComparison.Ordinal);
        Assert.Contains($"on disk: {Order}", secondRun, StringComparison.Ordinal);
    }

    [Fact]
    public void Packages_depend_on_exact_versions_of_each_other()
    {
        (string Id, string Version)[] own = [.. feed.Dependencies().Where(package => package.Id.StartsWith("PeerPigeon.", StringComparison.Ordinal))];

        Assert.NotEmpty(own);
        Assert.All(own, package => Assert.Equal($"[{feed.VersionOf(package.Id)}]", package.Version));
    }

    /// <summary>The C# sample in a package's README.</summary>
    internal static string Code(string package) =>
        string.Join('\n', DocPage.Blocks($"src/{package}/README.md").Single(block => block.Info == "csharp").Lines);

    internal static string Source(string name) => File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Programs", name));
}
