using System.Threading.Channels;
using Akka.Actor;

namespace PeerPigeon.TestKit.Tests.Deterministic;

/// <summary>The base library's asynchronous types work in virtual time, or fail the test with a remedy.</summary>
public sealed class OrdinaryCodeTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1), Minute = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData("semaphore", 5)]
    [InlineData("channel", 5)]
    [InlineData("run", 1)]
    [InlineData("parallel", 3)]
    [InlineData("each", 1)]
    [InlineData("periodic", 5)]
    public void Work_takes_its_virtual_time_and_repeats_with_the_seed(string kind, int seconds)
    {
        for (ulong seed = 1; seed <= 10; seed++)
        {
            (List<int> order, TimeSpan took) = Run(kind, seed);

            Assert.Equal([1, 2, 3, 4, 5], order.Order());
            Assert.Equal(seconds * Second, took);
            Assert.Equal(order, Run(kind, seed).Order);
        }
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public void Crash_ends_the_work_of_Task_Run_and_a_pause_delays_it(bool crashes, int expected)
    {
        using TestWorld world = new(seed: 3);
        TestPeer shop = world.AddPeer("chain");
        var steps = 0;
        _ = shop.Begin(() => Task.Run(async () =>
        {
            await Task.Delay(Second, world.Time);
            steps++;
        }));
        using (shop.Pause())
        {
            world.Advance(Minute);
            Assert.Equal(0, steps);
            if (crashes)
                shop.Crash();
        }

        world.Advance(Minute);
        Assert.Equal(expected, steps);
    }

    [Fact]
    public void Blocking_on_the_thread_pool_does_not_hang()
    {
        using TestWorld world = new(seed: 3);

        Assert.Equal(6, world.Run(() => Task.FromResult(Sum())));

        static int Sum()
        {
            Task<int>[] parts = [Task.Run(() => 1), Task.Run(() => 2)];
            Task.WaitAll(parts);
            using ManualResetEventSlim done = new();
            ThreadPool.QueueUserWorkItem(_ => done.Set());
            done.Wait();
            var loops = 0;
            Parallel.For(0, 3, _ => Interlocked.Increment(ref loops));
            return parts.Sum(part => part.Result) + loops;
        }
    }

    [Theory]
    [InlineData("delay", "Task.Delay(delay, time)")]
    [InlineData("ask", "The timeout of an Ask")]
    [InlineData("token", "Create it with new CancellationTokenSource(timeout, time)")]
    [InlineData("periodic", "new PeriodicTimer(period, time)")]
    [InlineData("wait", "task.WaitAsync(timeout, time)")]
    public void Real_timer_fails_the_test_when_it_is_due_and_the_disposal_keeps_that_failure(string kind, string remedy)
    {
        TestWorld world = new(seed: 3);
        IActorRef silent = world.System.ActorOf(Props.Empty);
        TimeSpan hour = TimeSpan.FromHours(1);
        _ = world.Begin(() => kind switch
        {
            "delay" => Task.Delay(hour),
            "ask" => silent.Ask("anyone?", hour),
            "token" => Task.Delay(Timeout.Infinite, new CancellationTokenSource(hour).Token),
            "periodic" => TickAsync(),
            _ => new TaskCompletionSource().Task.WaitAsync(hour),
        });
        world.Advance(hour - Second);

        InvalidOperationException failure = Assert.Throws<InvalidOperationException>(() => world.Advance(Second));

        Assert.Contains(remedy, failure.Message, StringComparison.Ordinal);
        Assert.Contains(nameof(OrdinaryCodeTests), failure.Message, StringComparison.Ordinal);
        Assert.Null(Record.Exception(world.Dispose));

        async Task TickAsync()
        {
            using PeriodicTimer timer = new(hour);
            await timer.WaitForNextTickAsync();
        }
    }

    [Fact]
    public void Real_timeout_that_is_cancelled_in_time_does_no_harm()
    {
        using TestWorld world = new(seed: 3);

        world.Run(() => Task.Delay(Second, world.Time).WaitAsync(Minute));

        Assert.Null(Record.Exception(() => world.Advance(2 * Minute)));
    }

    private static (List<int> Order, TimeSpan Took) Run(string kind, ulong seed)
    {
        using TestWorld world = new(seed);
        using CancellationTokenSource stop = new();
        using SemaphoreSlim gate = new(1);
        int[] items = [1, 2, 3, 4, 5];
        List<int> order = [];
        long start = world.Time.GetTimestamp();
        world.Run(() => kind switch
        {
            "semaphore" => Task.WhenAll(items.Select(GuardAsync)),
            "channel" => PumpAsync(),
            "run" => Task.WhenAll(items.Select(item => Task.Run(() => WorkAsync(item)))),
            "parallel" => Parallel.ForEachAsync(items, new ParallelOptions { MaxDegreeOfParallelism = 2 }, (item, _) => new(WorkAsync(item))),
            "each" => Task.WhenEach(items.Select(WorkAsync)).CountAsync().AsTask(),
            _ => TickAsync(),
        });
        return (order, world.Time.GetElapsedTime(start));

        async Task WorkAsync(int item)
        {
            await Task.Delay(Second, world.Time).ConfigureAwait(item % 2 == 0);
            order.Add(item);
        }

        async Task GuardAsync(int item)
        {
            await Task.Yield();
            await gate.WaitAsync(stop.Token);
            await WorkAsync(item);
            gate.Release();
        }

        async Task PumpAsync()
        {
            var channel = Channel.CreateBounded<int>(1);
            Task reading = ReadAsync(channel.Reader);
            foreach (int item in items)
                await channel.Writer.WriteAsync(item, stop.Token).ConfigureAwait(false);
            channel.Writer.Complete();
            await reading;
        }

        async Task ReadAsync(ChannelReader<int> reader)
        {
            await foreach (int item in reader.ReadAllAsync(stop.Token))
                await WorkAsync(item);
        }

        async Task TickAsync()
        {
            using PeriodicTimer timer = new(Second, world.Time);
            while (order.Count < items.Length && await timer.WaitForNextTickAsync(stop.Token))
                order.Add(items[order.Count]);
        }
    }
}
