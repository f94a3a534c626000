using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests;

public sealed class CommandQueueTests
{
    private readonly List<object> _handled = [];
    private readonly CommandQueue _queue;
    private int _sent;

    public CommandQueueTests() => _queue = new(_ => _sent++);

    [Fact]
    public void Closing_sends_a_held_queue_whose_next_run_takes_every_command()
    {
        _queue.OnScheduled(MonotonicTime.Start);
        for (var number = 0; number < 2000; number++)
            _queue.Add(number);
        Assert.Equal(0, _sent);

        _queue.Close();
        _queue.Run(_handled.Add);

        Assert.Equal(1, _sent);
        Assert.Equal(Enumerable.Range(0, 2000), _handled.Cast<int>());
    }

    [Fact]
    public void Command_that_races_with_the_closing_is_not_held()
    {
        _queue.OnScheduled(MonotonicTime.Start);
        _queue.Close();

        _queue.Add(1);

        Assert.Equal(1, _sent);
    }
}
