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

    private async Task SendAsync()
    {
        using MeshCommands commands = new(_peers.First, TimeProvider.System);
        await new TextCommands(_peers.First, commands, _here.WriteLine, new(TimeProvider.System), AnsiColors.None).RunAsync(
            $"/file {_peers.Second.PeerId} {_file}", CancellationToken.None);
    }
}
