using System.ComponentModel.DataAnnotations;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors.Hosting;

namespace PeerPigeon.Actors.Tests;

public sealed class StateLocationTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("pigeon-location-").FullName;

    private string App => Path.Combine(_root, "app");

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void Relative_path_starts_at_the_content_root()
    {
        Directory.CreateDirectory(App);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new() { ContentRootPath = App });
        builder.Services.AddPeerPigeon(mesh => mesh.StatePath = "data/mesh");
        using IHost host = builder.Build();

        host.Services.GetRequiredService<IPeerPigeonMesh>();

        Assert.True(File.Exists(Path.Combine(App, "data", "mesh", "peer.json")));
    }

    [Theory, InlineData("data"), InlineData("~/pigeon-data")]
    public void Key_that_an_earlier_version_left_in_the_current_directory_is_kept(string written)
    {
        string earlier = Directory.CreateDirectory(Path.Combine(_root, written)).FullName;
        Assert.NotEqual(earlier, StateLocation.Find(written, App, _root).Used, StringComparer.Ordinal);

        PeerState.Open(earlier).Dispose();

        Assert.Equal(earlier, StateLocation.Find(written, App, _root).Used);
    }

    [Theory, InlineData("wwwroot/mesh", true), InlineData("wwwroot-state", false)]
    public async Task Path_in_the_web_root_is_refused_before_a_key_is_written(string path, bool isRefused)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { ContentRootPath = _root });
        builder.Services.AddPeerPigeon(mesh => mesh.StatePath = path);
        await using WebApplication app = builder.Build();

        Exception? error = Record.Exception(app.Services.GetRequiredService<IPeerPigeonMesh>);

        Assert.Equal((isRefused, !isRefused), (error is ValidationException, Directory.Exists(Path.Combine(_root, path))));
    }

    [Fact]
    public void Tilde_is_the_home_directory() => Assert.Equal(
        Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify), "mesh"),
        StateLocation.Find("~/mesh", App, _root).Used);

    [Theory, InlineData(""), InlineData(" "), InlineData("$HOME/mesh"), InlineData(@"%ProgramData%\mesh")]
    public void Unusable_path_is_refused_by_the_name_of_the_option(string written) => Assert.StartsWith(
        "StatePath ", Assert.Throws<ValidationException>(new MeshOptions { StatePath = written }.Validate).Message, StringComparison.Ordinal);
}
