using System.IO.Pipes;
using System.Text;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Tests.Shell;

public sealed class InputThreadTests
{
    private static readonly TimeSpan HangGuard = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Read_continuation_runs_on_the_input_thread()
    {
        using ManualResetEventSlim typed = new();
        InputThread input = new(new Keyboard(typed));

        // Press the key only after the read is awaited, because a completed read would continue synchronously.
        Task<string?> reading = await Task.Run(() => Task.FromResult(ThreadAfterAsync(input)));
        typed.Set();

        Assert.Equal("pigeon-input", await reading.WaitAsync(HangGuard));
    }

    [Fact]
    public async Task Input_comes_whole_and_in_order()
    {
        await using AnonymousPipeServerStream writer = new(PipeDirection.Out);
        await using AnonymousPipeClientStream reader = new(PipeDirection.In, writer.ClientSafePipeHandle);
        using StreamReader input = new(new InputThread(reader));
        Task<string> reading = input.ReadToEndAsync();

        foreach (string line in (string[])["a", "b", "c"])
            await writer.WriteAsync(Encoding.UTF8.GetBytes(line));
        await writer.DisposeAsync();

        Assert.Equal("abc", await reading.WaitAsync(HangGuard));
    }

    [Fact]
    public async Task Stream_exception_fails_one_read_and_the_next_succeeds()
    {
        InputThread input = new(new FailOnceStream());
        var buffer = new byte[1];

        await Assert.ThrowsAsync<IOException>(() => input.ReadAsync(buffer).AsTask().WaitAsync(HangGuard));
        Assert.Equal(1, await input.ReadAsync(buffer).AsTask().WaitAsync(HangGuard));
    }

    private static async Task<string?> ThreadAfterAsync(InputThread input)
    {
        _ = await input.ReadAsync(new byte[1]);
        return Thread.CurrentThread.Name;
    }

    private sealed class Keyboard(ManualResetEventSlim typed) : MemoryStream
    {
        public override int Read(Span<byte> buffer)
        {
            typed.Wait(HangGuard);
            return 1;
        }
    }

    private sealed class FailOnceStream : MemoryStream
    {
        private bool _hasFailed;

        public override int Read(Span<byte> buffer)
        {
            if (_hasFailed)
                return 1;
            _hasFailed = true;
            throw new IOException("the reader is gone");
        }
    }
}
