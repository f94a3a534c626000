namespace PeerPigeon.Transport.Tests;

/// <summary>Checks on which thread, and in which order, queued work runs.</summary>
public sealed class LocalRunQueueTests
{
    private static readonly TimeSpan Hang = TimeSpan.FromSeconds(60);

    private readonly VirtualTime _time = new();
    private readonly LocalRunQueue _queue;

    public LocalRunQueueTests()
    {
        _queue = new(_time);
        _time.Advance(LocalRunQueue.Rush);
    }

    [Fact]
    public void Added_work_runs_in_order_on_the_same_thread()
    {
        List<string> done = [];

        _queue.Run(
            done =>
            {
                _queue.Add(new Work(() =>
                {
                    _queue.Add(new Work(() => done.Add("third")));
                    done.Add("first");
                }));
                _queue.Add(new Work(() => done.Add("second")));
                done.Add("start");
            },
            done);

        Assert.Equal(["start", "first", "second", "third"], done);
    }

    [Fact]
    public void AddLast_work_runs_after_work_that_is_added_later()
    {
        List<string> done = [];

        _queue.Run(
            done =>
            {
                _queue.AddLast(new Work(() =>
                {
                    _queue.Add(new Work(() => done.Add("after the last")));
                    done.Add("last");
                }));
                _queue.Add(new Work(() => _queue.Add(new Work(() => done.Add("later")))));
            },
            done);

        Assert.Equal(["later", "last", "after the last"], done);
    }

    [Fact]
    public async Task AddLast_work_goes_to_the_pool_after_the_time_slice_or_outside_Run()
    {
        Work late = new(), elsewhere = new();

        await OnOwnThreadAsync(() =>
        {
            _queue.Run(
                _ =>
                {
                    _queue.AddLast(late);
                    _queue.Add(new Work(() => _time.Advance(LocalRunQueue.MostTime)));
                },
                state: 0);
            _queue.AddLast(elsewhere);
        });

        Assert.True(await late.OnPool.WaitAsync(Hang));
        Assert.True(await elsewhere.OnPool.WaitAsync(Hang));
    }

    [Fact]
    public async Task Work_added_outside_Run_goes_to_the_pool()
    {
        Work work = new();

        Assert.False(_queue.TryAdd(work));
        _queue.Add(work);

        Assert.True(await work.OnPool.WaitAsync(Hang));
    }

    [Fact]
    public async Task Remaining_work_goes_to_the_pool_when_the_time_slice_expires()
    {
        Work first = new(() => _time.Advance(LocalRunQueue.MostTime)), second = new(), third = new();

        await OnOwnThreadAsync(() => _queue.Run(
            _ =>
            {
                _queue.Add(first);
                _queue.Add(second);
                _queue.Add(third);
            },
            state: 0));

        Assert.False(await first.OnPool.WaitAsync(Hang));
        Assert.True(await second.OnPool.WaitAsync(Hang));
        Assert.True(await third.OnPool.WaitAsync(Hang));
    }

    [Fact]
    public async Task Long_running_work_moves_earlier_added_work_to_the_pool()
    {
        Work early = new(), late = new();

        await OnOwnThreadAsync(() => _queue.Run(
            _ =>
            {
                _queue.Add(early);
                _time.Advance(LocalRunQueue.MostTime);
                _queue.Add(late);
                Assert.True(early.OnPool.Wait(Hang));
            },
            state: 0));

        Assert.True(await early.OnPool);
        Assert.True(await late.OnPool.WaitAsync(Hang));
    }

    [Fact]
    public async Task All_work_goes_to_the_pool_under_high_load()
    {
        Work alone = new(), soon = new(), later = new();

        await OnOwnThreadAsync(() =>
        {
            _queue.Run(_queue.Add, alone);
            _time.Advance(LocalRunQueue.Rush / 2);
            _queue.Run(_queue.Add, soon);
            _time.Advance(LocalRunQueue.Rush);
            _queue.Run(_queue.Add, later);
        });

        Assert.False(await alone.OnPool.WaitAsync(Hang));
        Assert.True(await soon.OnPool.WaitAsync(Hang));
        Assert.False(await later.OnPool.WaitAsync(Hang));
    }

    [Fact]
    public async Task Added_work_runs_even_if_the_action_throws()
    {
        Work work = new();

        await Assert.ThrowsAsync<InvalidOperationException>(() => OnOwnThreadAsync(() => _queue.Run(
            _ =>
            {
                _queue.Add(work);
                throw new InvalidOperationException("a fault");
            },
            state: 0)));

        Assert.True(await work.OnPool.WaitAsync(Hang));
    }

    private static async Task OnOwnThreadAsync(Action action)
    {
        TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        new Thread(() =>
        {
            try
            {
                action();
                done.SetResult();
            }
            catch (Exception fault)
            {
                done.SetException(fault);
            }
        }).Start();
        await done.Task.WaitAsync(Hang);
    }

    private sealed class Work(Action? action = null) : IThreadPoolWorkItem
    {
        private readonly TaskCompletionSource<bool> _onPool = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>Completes when the work has run, with whether it ran on a pool thread.</summary>
        public Task<bool> OnPool => _onPool.Task;

        public void Execute()
        {
            action?.Invoke();
            _onPool.SetResult(Thread.CurrentThread.IsThreadPoolThread);
        }
    }
}
