using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.Join;
using PeerPigeon.Cli.Terminal;

namespace PeerPigeon.Cli.Tests.Join;

public sealed class FileRefusalTests : IAsyncLifetime, IDisposable
{
    private readonly Screen _here = new();
    private readonly Screen _there = new();
    private readonly string _file = Path.GetTempFileName();
    private TwoPeers _peers = null!;

    public async Task InitializeAsync()
    {
        await File.WriteAllTextAsync(_file, "a few bytes, under way before anybody can refuse them");
        _peers = await TwoPeers.StartAsync();
        await _peers.LinkedAsync();
    }

    public async Task DisposeAsync() => await _peers.DisposeAsync();

    public void Dispose()
    {
        File.Delete(_file);
        _here.Dispose();
        _there.Dispose();
    }

    [Fact]
    public async Task Sender_is_notified_when_the_receiver_does_not_save_files()
    {
        using FileRefuser refuser = new(_peers.Second, _there.WriteLine);

        await SendAsync();

        Assert.Equal(
            $"! {_peers.Second.PeerId.ToShortString()} refused {Path.GetFileName(_file)}: it must be started with --save DIR to accept files",
            Assert.Single(_here.Lines));
        // The receiver prints its line after it has sent the refusal.
        await _there.LineAsync(_ => true);
        Assert.Equal(
            $"! {Path.GetFileName(_file)} from {_peers.First.PeerId.ToShortString()} was refused: start with --save DIR to accept files",
            Assert.Single(_there.Lines));
    }

    [Fact]
    public async Task Saved_file_arrives_intact()
    {
        string directory = Directory.CreateTempSubdirectory("pigeon-saved-").FullName;
        using FileReceiver receiver = new(_peers.Second, directory, long.MaxValue, new(TimeProvider.System), _there.WriteLine, AnsiColors.None);

        await SendAsync();

        Assert.EndsWith(", sent", Assert.Single(_here.Lines), StringComparison.Ordinal);
        await _there.LineAsync(line => line.Contains(" → you  ", StringComparison.Ordinal));
        Assert.Equal(await File.ReadAllTextAsync(_file), await File.ReadAllTextAsync(Path.Combine(directory, Path.GetFileName(_file))));
        Directory.Delete(directory, recursive: true);
    }

    [Fact]
    public Task Script_without_a_directory_refuses_a_file() => WithScriptAsync(directory: null, async () =>
    {
        MeshException refused = await Assert.ThrowsAsync<MeshException>(SendAbcAsync);

        Assert.Contains(FileRefuser.Reason, refused.Message, StringComparison.Ordinal);
    });

    [Fact]
    public async Task Script_receives_the_checksum_and_the_path_of_a_saved_file()
    {
        string directory = Directory.CreateTempSubdirectory("pigeon-saved-").FullName;

        await WithScriptAsync(directory, async () =>
        {
            Assert.True((await SendAbcAsync()).IsConfirmed);

            JObject line = await _there.EventAsync("stream");
            Assert.Equal((3, "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"), ((int)line["size"]!, (string?)line["sha256"]));
            Assert.Equal("abc", await File.ReadAllTextAsync((string)(await _there.EventAsync("file-saved"))["path"]!));
        });
        Directory.Delete(directory, recursive: true);
    }

    private async Task<SentStream> SendAbcAsync()
    {
        using MemoryStream file = new("abc"u8.ToArray());
        return await _peers.First.SendStreamAsync(_peers.Second.PeerId, file);
    }

    private async Task WithScriptAsync(string? directory, Func<Task> act)
    {
        IPeerPigeonMesh mesh = _peers.Second;
        using CancellationTokenSource signal = new();
        JoinArguments arguments = new()
        {
            Hub = mesh.GetStatus().SignalingUrl!, Network = mesh.NetworkName, Json = true, SavePath = directory, SaveQuotaBytes = long.MaxValue,
        };
        Task session = new JoinSession(mesh, arguments, new() { In = Stream.Null, Out = _there, Error = _here }, _ => { }).RunAsync(signal.Token);
        await _there.EventAsync("ready");
        await act();
        await signal.CancelAsync();
        await session;
    }

    private async Task SendAsync()
    {
        using MeshCommands commands = new(_peers.First, TimeProvider.System);
        await new TextCommands(_peers.First, commands, _here.WriteLine, new(TimeProvider.System), AnsiColors.None).RunAsync(
            $"/file {_peers.Second.PeerId} {_file}", CancellationToken.None);
    }
}
