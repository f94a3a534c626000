using System.Diagnostics;

namespace PeerPigeon.Benchmarks.Ledgers;

// These types are public, because the code that Wolverine generates uses them.

/// <summary>The message.</summary>
/// <param name="SavedAt">The <see cref="Stopwatch"/> timestamp just before it was saved. On Linux, all processes share that clock.</param>
/// <param name="Text">Brings its JSON to about 100 bytes.</param>
public sealed record Sale(long SavedAt, string Text);

/// <summary>A row of the application.</summary>
public sealed record Booking(string Text, int Id = 0);

/// <summary>Counts the sales that a receiver has committed, and keeps their latencies. It is thread-safe.</summary>
public sealed class SalesTally
{
    private readonly Lock _gate = new();
    private readonly List<double> _latencies = [];
    private TaskCompletionSource? _reached;
    private long _committed, _expected;

    /// <summary>The effect of a sale. Its latency ends here.</summary>
    public Booking Book(Sale sale)
    {
        lock (_gate)
            _latencies.Add(Stopwatch.GetElapsedTime(sale.SavedAt).TotalMilliseconds);
        return new(sale.Text);
    }

    public void OnCommitted()
    {
        lock (_gate)
        {
            _committed++;
            if (_committed >= _expected)
                _reached?.TrySetResult();
        }
    }

    /// <summary>Waits for more sales, and returns their median latency in milliseconds.</summary>
    /// <exception cref="InvalidOperationException">A sale was booked twice.</exception>
    public async Task<double> ExpectAsync(int count)
    {
        TaskCompletionSource reached = new(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            _expected += count;
            _reached = reached;
            if (_committed >= _expected)
                reached.SetResult();
        }

        await reached.Task;
        lock (_gate)
        {
            if (_committed > _expected)
                throw new InvalidOperationException($"{_committed} sales were booked, but only {_expected} were sent");
            double median = Spread.Of(_latencies).Median;
            _latencies.Clear();
            return median;
        }
    }
}
