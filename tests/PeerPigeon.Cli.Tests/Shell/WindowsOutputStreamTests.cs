using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Tests.Shell;

public sealed class WindowsOutputStreamTests
{
    [Fact]
    public void Partial_writes_are_continued()
    {
        List<byte> received = [];
        using WindowsOutputStream stream = new((ReadOnlySpan<byte> bytes, out int written) =>
        {
            written = Math.Min(2, bytes.Length);
            received.AddRange(bytes[..written]);
            return 0;
        });

        stream.Write([1, 2, 3, 4, 5]);

        Assert.Equal([1, 2, 3, 4, 5], received);
    }

    [Theory]
    [InlineData(109, true)]
    [InlineData(232, true)]
    [InlineData(233, true)]
    [InlineData(112, false)]        // ERROR_DISK_FULL
    public async Task A_failed_write_ends_the_program_with_1_and_only_a_closed_pipe_is_not_reported(int code, bool isSilent)
    {
        using WindowsOutputStream stream = new((ReadOnlySpan<byte> _, out int written) =>
        {
            written = 0;
            return code;
        });
        using Screen error = new();
        CliEnvironment env = new() { In = Stream.Null, Out = new StreamWriter(stream) { AutoFlush = true }, Error = error };

        Assert.Equal(ExitCodes.Failed, await PigeonProgram.RunAsync(["sim", "--list"], env));
        Assert.Equal(isSilent, error.Lines.Count == 0);
    }
}
