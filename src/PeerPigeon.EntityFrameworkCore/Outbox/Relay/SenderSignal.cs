using System.Threading.Channels;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Wakes the loop of an <see cref="OutboxSender"/>. It is thread-safe.</summary>
internal sealed class SenderSignal(TimeProvider time)
{
    // It holds an item while there may be new work.
    private readonly Channel<bool> _signal =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    private long _wakes, _saves;

    /// <summary>The number of calls of <see cref="Wake"/>.</summary>
    public long Wakes => Interlocked.Read(ref _wakes);

    /// <summary>The number of calls of <see cref="AnnounceSave"/>.</summary>
    public long Saves => Interlocked.Read(ref _saves);

    /// <summary>The table may have changed.</summary>
    public void Wake()
    {
        Interlocked.Increment(ref _wakes);
        WakeWithoutChange();
    }

    /// <summary>Rows are about to be handed over, and need a search for earlier ones.</summary>
    /// <returns>The number of this call.</returns>
    public long AnnounceSave()
    {
        long saves = Interlocked.Increment(ref _saves);
        WakeWithoutChange();
        return saves;
    }

    /// <summary>A batch has ended, or rows have been handed over, which needs no search.</summary>
    public void WakeWithoutChange() => _signal.Writer.TryWrite(true);

    /// <returns>False if the time has passed without anything waking it.</returns>
    public async Task<bool> WaitAsync(TimeSpan limit, CancellationToken stop)
    {
        await using ITimer timer = time.CreateTimer(_ => _signal.Writer.TryWrite(false), null, limit, Timeout.InfiniteTimeSpan);
        return await _signal.Reader.ReadAsync(stop);
    }
}
