using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Join;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Tests.CommandLine;

public sealed class HttpAddressTests : IDisposable
{
    private readonly Screen _screen = new();

    public void Dispose() => _screen.Dispose();

    [Theory]
    [InlineData("8080", "127.0.0.1:8080")]
    [InlineData("127.0.0.2:0", "127.0.0.2:0")]
    [InlineData("[::1]:0", "[::1]:0")]
    [InlineData("[::1]:8080", "[::1]:8080")]
    public void Port_or_IP_with_port_is_accepted(string typed, string address) =>
        Assert.Equal(
            address,
            JoinCommand.Read(PigeonProgram.Create(CreateEnv()).Parse(["join", "ws://h:1", "--network", "a", "--http", typed])).Http?.ToString());

    [Theory]
    [InlineData("::1")]
    [InlineData("::1:8080")]
    [InlineData("[::1]")]
    [InlineData("127.0.0.1")]
    [InlineData("[::1]:70000")]
    public async Task Address_without_a_valid_port_is_refused(string typed)
    {
        Assert.Equal(ExitCodes.UsageError, await PigeonProgram.RunAsync(["join", "ws://127.0.0.1:1", "--network", "a", "--http", typed], CreateEnv()));
        Assert.Contains(
            $"--http '{typed}' must be a TCP port from 0 to 65535, or IP:PORT, and [IP]:PORT for IPv6",
            Assert.Single(_screen.Lines), StringComparison.Ordinal);
    }

    private CliEnvironment CreateEnv() => new() { In = Stream.Null, Out = _screen, Error = _screen };
}
