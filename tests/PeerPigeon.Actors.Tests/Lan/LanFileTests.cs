using System.Net;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors.Tests.Lan;

public sealed class LanFileTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory().FullName;
    private readonly List<Exception> _failures = [];

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task State_survives_a_restart_without_address_scopes()
    {
        BackgroundFile file = new(Path.Combine(_directory, LanFile.FileName), StateFiles.MaxBytes, _failures.Add);
        LanFile.Open(file).Update(new(4100, [new(new(ulong.MaxValue, 2, 4200), [IPAddress.Parse("10.0.0.7"), IPAddress.Parse("fe80::7%3")])]));
        await file.CloseAsync();

        LanState state = await ReadAsync();

        Assert.Equal((4100, new(ulong.MaxValue, 2, 4200)), (state.Port, Assert.Single(state.Listeners).Instance));
        Assert.Equal(["10.0.0.7", "fe80::7"], state.Listeners[0].Addresses.Select(address => address.ToString()));
    }

    [Theory]
    [InlineData("")]
    [InlineData("\0\0\0\0")]
    [InlineData("[]")]
    [InlineData("""{"version":2,"port":1,"listeners":[]}""")]
    [InlineData("""{"version":1,"port":70000,"listeners":[]}""")]
    [InlineData("""{"version":1,"port":1}""")]
    [InlineData("""{"version":1,"port":1,"listeners":[7]}""")]
    [InlineData("""{"version":1,"port":1,"listeners":[{"name":"1","rank":1,"port":1}]}""")]
    [InlineData("""{"version":1,"port":1,"listeners":[{"name":"1","rank":1,"port":1,"addresses":["here"]}]}""")]
    public async Task Damaged_file_counts_as_empty(string text)
    {
        await File.WriteAllTextAsync(Path.Combine(_directory, LanFile.FileName), text);

        Assert.Same(LanState.Empty, await ReadAsync());
    }

    [Fact]
    public async Task Failed_write_is_reported()
    {
        BackgroundFile file = new(Path.Combine(_directory, "missing", LanFile.FileName), StateFiles.MaxBytes, _failures.Add);

        LanFile.Open(file).Update(new(4100, []));
        await file.CloseAsync();

        Assert.IsAssignableFrom<IOException>(Assert.Single(_failures));
    }

    private async Task<LanState> ReadAsync()
    {
        BackgroundFile file = new(Path.Combine(_directory, LanFile.FileName), StateFiles.MaxBytes, _failures.Add);
        await file.CloseAsync();
        return LanFile.Open(file).State;
    }
}
