using PeerPigeon.Cli.Output;

namespace PeerPigeon.Cli.Tests.Output;

public class LineWriterTests
{
    private static readonly TimeSpan HangGuard = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Lines_come_out_whole_and_in_order()
    {
        Screen screen = new();
        LineWriter output = new(screen);
        await using (output)
        {
            for (var i = 0; i < 1000; i++)
                output.Write($"{i}");
        }

        // Disposal waits only one second for the output thread.
        await output.Ended.WaitAsync(HangGuard);
        Assert.Equal(Enumerable.Range(0, 1000).Select(i => $"{i}"), screen.Lines);
    }

    [Fact]
    public async Task Flush_waits_until_the_lines_are_written_to_the_stream()
    {
        using ManualResetEventSlim reading = new();
        await using LineWriter output = new(new StuckWriter(reading));
        output.Write("durable");

        Task flushed = output.FlushAsync(CancellationToken.None);

        Assert.False(flushed.IsCompleted);
        reading.Set();
        await flushed.WaitAsync(HangGuard);
        await output.FlushAsync(CancellationToken.None).WaitAsync(HangGuard);
    }

    [Fact]
    public async Task Stalled_reader_blocks_writers_without_losing_lines()
    {
        using ManualResetEventSlim reading = new();
        StuckWriter stuck = new(reading);
        await using LineWriter output = new(stuck, maxPendingChars: 10);

        Task writing = Task.Run(() =>
        {
            for (var i = 0; i < 20; i++)
                output.Write("12345");
        });
        await stuck.Stuck.Task.WaitAsync(HangGuard);
        await Polling.UntilAsync(() => output.Waits > 0, HangGuard, "writer that waits");
        Assert.False(writing.IsCompleted);

        reading.Set();
        await writing.WaitAsync(HangGuard);
        await output.DisposeAsync();
        await output.Ended.WaitAsync(HangGuard);
        Assert.Equal(20, stuck.Written.Count(c => c == '\n'));
    }

    [Fact]
    public async Task Closed_reader_ends_the_output_without_blocking_writers()
    {
        await using LineWriter output = new(new ClosedWriter());

        output.Write("a");

        await Assert.ThrowsAsync<IOException>(() => output.Ended.WaitAsync(HangGuard));
        output.Write("b");
    }

    [Fact]
    public async Task Isolated_line_is_written_synchronously_when_there_is_room()
    {
        Screen screen = new();
        await using LineWriter output = new(screen, hasRoom: static () => true);

        output.Write("a");

        Assert.Equal(["a"], screen.Lines);
    }

    [Theory]
    [InlineData(false, 5)]
    [InlineData(true, 4096)]
    public async Task Caller_is_not_blocked_by_a_line_that_may_not_fit(bool hasRoom, int bytes)
    {
        using ManualResetEventSlim reading = new();
        StuckWriter stuck = new(reading);
        await using LineWriter output = new(stuck, hasRoom: () => hasRoom);

        output.Write(new string('a', bytes));

        await stuck.Stuck.Task.WaitAsync(HangGuard);
        Assert.Equal("", stuck.Written);
        reading.Set();
    }

    [Fact]
    public async Task Concurrent_writers_keep_lines_whole_and_in_order()
    {
        Screen screen = new();
        var asked = 0;
        LineWriter output = new(screen, hasRoom: () => Interlocked.Increment(ref asked) % 2 == 0);
        await using (output)
        {
            await Task.WhenAll(Enumerable.Range(0, 4).Select(writer => Task.Run(() =>
            {
                for (var i = 0; i < 1000; i++)
                {
                    output.Write($"{writer} {i}");
                    Thread.SpinWait(i % 100 * 100);
                }
            })));
        }

        await output.Ended.WaitAsync(HangGuard);
        foreach (IGrouping<string, string> lines in screen.Lines.GroupBy(line => line[..2]))
            Assert.Equal(Enumerable.Range(0, 1000).Select(i => $"{lines.Key}{i}"), lines);
        Assert.Equal(4000, screen.Lines.Count);
    }

    [Fact]
    public async Task Synchronous_write_detects_a_closed_reader()
    {
        await using LineWriter output = new(new ClosedWriter(), hasRoom: static () => true);

        output.Write("a");

        await Assert.ThrowsAsync<IOException>(() => output.Ended.WaitAsync(HangGuard));
        output.Write("b");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Draining_waits_for_a_slow_reader_until_it_stalls(bool stalls)
    {
        ManualTime time = new();
        using SemaphoreSlim blocked = new(0), reading = new(0);
        using SlowWriter slow = new(blocked, reading);
        await using LineWriter output = new(slow);
        foreach (string line in (string[])["a", "b", "c"])
            output.Write(line);
        Assert.True(await blocked.WaitAsync(HangGuard));

        Task<bool> draining = output.DrainAsync(time, CancellationToken.None);
        for (var i = 0; i < 2; i++)
        {
            reading.Release();
            Assert.True(await blocked.WaitAsync(HangGuard));
            time.Advance(LineWriter.StallTimeout);
            await Polling.UntilAsync(() => time.Pending == 1, HangGuard, "further wait for the reader");
        }

        if (stalls)
            time.Advance(LineWriter.StallTimeout);
        else
            reading.Release();

        Assert.Equal(stalls ? (false, "a\nb\n") : (true, "a\nb\nc\n"), (await draining.WaitAsync(HangGuard), slow.ToString()));
        reading.Release();
    }

    private sealed class SlowWriter(SemaphoreSlim blocked, SemaphoreSlim reading) : StringWriter
    {
        public override void Write(string? value)
        {
            blocked.Release();
            reading.Wait(HangGuard);
            base.Write(value);
        }
    }

    private sealed class StuckWriter(ManualResetEventSlim reading) : StringWriter
    {
        public TaskCompletionSource Stuck { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public string Written => ToString();

        public override void Write(string? value)
        {
            Stuck.TrySetResult();
            reading.Wait(HangGuard);
            base.Write(value);
        }
    }

    private sealed class ClosedWriter : StringWriter
    {
        public override void Flush() => throw new IOException("Broken pipe");
    }
}
