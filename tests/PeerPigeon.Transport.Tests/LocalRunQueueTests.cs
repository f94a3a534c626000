namespace PeerPigeon.Transport.Tests;

/// <summary>Which thread does what another piece of work set going.</summary>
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
    public void A_thread_does_what_it_set_going_right_after_in_order()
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
    public void What_is_in_no_hurry_waits_also_for_work_that_is_added_later()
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
    public async Task What_is_in_no_hurry_goes_to_the_pool_when_the_time_is_up_or_nobody_runs()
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
    public async Task Work_that_is_added_elsewhere_goes_to_the_pool()
    {
        Work work = new();

        Assert.False(_queue.TryAdd(work));
        _queue.Add(work);

        Assert.True(await work.OnPool.WaitAsync(Hang));
    }

    [Fact]
    public async Task Others_take_over_what_is_left_when_the_time_is_up()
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
    public async Task Who_takes_long_hands_over_what_it_set_going_before()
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
    public async Task While_there_is_much_to_do_all_of_it_goes_to_the_pool()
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
    public async Task What_was_set_going_is_done_even_if_the_rest_fails()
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

        /// <summary>Completes when it was done, with whether that was on a thread of the pool.</summary>
        public Task<bool> OnPool => _onPool.Task;

        public void Execute()
        {
            action?.Invoke();
            _onPool.SetResult(Thread.CurrentThread.IsThreadPoolThread);
        }
    }
}
