using System.Text;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors.Tests;

public sealed class StateExclusionTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("pigeon-exclusion-").FullName;

    private string GitIgnore => Path.Combine(_root, ".gitignore");

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void New_directory_ignores_everything()
    {
        PeerState.Open(_root).Dispose();

        Assert.Contains("*", File.ReadAllLines(GitIgnore), StringComparer.Ordinal);
    }

    [Fact]
    public void Directory_with_other_files_ignores_only_the_state()
    {
        File.WriteAllText(Path.Combine(_root, "prices.json"), "{}");

        PeerState.Open(_root).Dispose();

        Assert.All(BackupArchive.SmallFiles.Concat(BackupArchive.Databases), name => Assert.True(IsIgnored(name), name));
        Assert.False(IsIgnored("prices.json"));
        Assert.False(IsIgnored("network.json.schema.json"));
        Directory.CreateDirectory(Path.Combine(_root, ".git"));
        Assert.Empty(StateExclusion.FindMissingGitPatterns(_root));

        bool IsIgnored(string name) => File.ReadLines(GitIgnore)
            .Any(pattern => System.IO.Enumeration.FileSystemName.MatchesSimpleExpression(pattern, $"/{name}"));
    }

    [Theory]
    [InlineData("bin/\n# peer.json\n", true)]
    [InlineData("*\r\n", false)]
    [InlineData("bin/\npeer.json", true)]
    public async Task Existing_gitignore_is_kept_and_reported_unless_it_covers_the_state(string content, bool isReported)
    {
        Directory.CreateDirectory(Path.Combine(_root, ".git"));
        await File.WriteAllTextAsync(GitIgnore, content, Encoding.UTF8);

        Assert.Equal(isReported, await WarnsAsync(_root, "1024:"));
        Assert.Equal(content, await File.ReadAllTextAsync(GitIgnore));
    }

    [Theory]
    [InlineData("Shop", true)]
    [InlineData("Shop/data/state", true)]
    [InlineData("Shop/bin/state", false)]
    [InlineData("state", false)]
    public async Task Program_without_the_package_targets_warns_of_state_inside_a_project(string statePath, bool isReported)
    {
        Directory.CreateDirectory(Path.Combine(_root, "Shop"));
        await File.WriteAllTextAsync(Path.Combine(_root, "Shop", "Shop.csproj"), "<Project />");

        Assert.Equal(isReported, await WarnsAsync(Path.Combine(_root, statePath), "1023:"));
    }

    private static async Task<bool> WarnsAsync(string statePath, string eventPrefix)
    {
        await using WarnedHost host = await WarnedHost.StartAsync(akka => akka.WithPeerPigeon(mesh => mesh.StatePath = statePath));
        return host.Warnings.Any(warning => warning.StartsWith(eventPrefix, StringComparison.Ordinal));
    }
}
