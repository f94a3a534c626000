using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Transport;

namespace PeerPigeon.Cli.Tests.Keys;

public sealed class KeyCommandTests : IDisposable
{
    private readonly Screen _screen = new();
    private readonly string _file = Path.GetTempFileName();

    public void Dispose()
    {
        _screen.Dispose();
        File.Delete(_file);
    }

    [Fact]
    public async Task Rotation_of_a_full_file_keeps_the_oldest_key_until_it_is_dropped()
    {
        NetworkKey full = Enumerable.Range(1, NetworkKey.MaxMessageKeys - 1)
            .Aggregate(NetworkKey.Create(), (key, year) => key.Rotate(DateTimeOffset.UnixEpoch.AddYears(year)));
        await File.WriteAllTextAsync(_file, full.ToText());

        Assert.Equal(ExitCodes.UsageError, await RotateAsync());
        Assert.Equal(full.ToText(), await File.ReadAllTextAsync(_file));

        Assert.Equal(ExitCodes.Success, await RotateAsync("--drop-old"));
        Assert.Equal(ExitCodes.Success, await RotateAsync());
    }

    private Task<int> RotateAsync(params string[] arguments) =>
        PigeonProgram.RunAsync(["key", "rotate", _file, .. arguments], new CliEnvironment { Out = _screen, Error = _screen, In = Stream.Null });
}
