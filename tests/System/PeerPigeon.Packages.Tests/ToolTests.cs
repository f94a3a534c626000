using System.IO.Compression;
using System.Reflection.PortableExecutable;
using System.Runtime.InteropServices;
using System.Xml.Linq;

namespace PeerPigeon.Packages.Tests;

[Collection(nameof(Feed))]
[Trait("Tier", "Commit")]
public sealed class ToolTests(Feed feed) : IDisposable
{
    private const string Package = "PeerPigeon.Cli";

    private readonly string _directory = Directory.CreateTempSubdirectory("pigeon-tool-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Tool_installs_precompiled_and_runs()
    {
        await feed.InstallToolAsync(Package, _directory);

        Assert.Contains("join", await Feed.RunAsync(_directory, Path.Combine(_directory, "pigeon"), "--help"), StringComparison.Ordinal);
        Assert.All(["pigeon.dll", "PeerPigeon.Actors.dll", "Akka.dll"], name => Assert.True(IsPrecompiled(Find(name))));
    }

    [Fact]
    public async Task Other_systems_get_a_portable_package_with_SQLite_for_each()
    {
        await ExtractPackageForAsync("any");

        Assert.DoesNotContain(Directory.GetFiles(Path.GetDirectoryName(Find("pigeon.dll"))!, "*.dll"), IsPrecompiled);
        string runtimes = Path.Combine(Path.GetDirectoryName(Find("pigeon.dll"))!, "runtimes");
        Assert.All(["win-x64", "osx-arm64", "linux-arm"], runtime => Assert.NotEmpty(Directory.GetFiles($"{runtimes}/{runtime}/native", "*sqlite3*")));
        Assert.Equal($"{feed.VersionOf(Package)}\n", await Feed.DotnetAsync(_directory, Find("pigeon.dll"), "--version"));
    }

    [LinuxFact("other systems pack nothing that Alpine would mistake for its own")]
    public async Task Alpine_does_not_get_the_SQLite_library_for_glibc()
    {
        await ExtractPackageForAsync($"linux-musl-{RuntimeInformation.OSArchitecture.ToString().ToLowerInvariant()}");

        byte[] library = await File.ReadAllBytesAsync(Find("libe_sqlite3.so"));
        Assert.Equal(-1, library.AsSpan().IndexOf("libc.so.6"u8));
    }

    private static bool IsPrecompiled(string assembly)
    {
        using PEReader reader = new(File.OpenRead(assembly));
        return reader.PEHeaders.CorHeader?.ManagedNativeHeaderDirectory.Size > 0;
    }

    private async Task ExtractPackageForAsync(string runtime)
    {
        await using ZipArchive index = feed.Open(Package);
        await using Stream settings = await index.Entries.Single(entry => entry.Name == "DotnetToolSettings.xml").OpenAsync();
        XElement choice = XDocument.Load(settings).Descendants().Single(element => element.Attribute("RuntimeIdentifier")?.Value == runtime);
        await using ZipArchive package = feed.Open(choice.Attribute("Id")!.Value);
        await package.ExtractToDirectoryAsync(_directory);
    }

    private string Find(string name) => Assert.Single(Directory.GetFiles(_directory, name, SearchOption.AllDirectories));
}
