using Microsoft.AspNetCore.Components;

namespace PeerPigeon.Dashboard.Parts;

/// <summary>The base class of pages that re-render when their data changes, at most a few times a second.</summary>
public abstract class LivePage : ComponentBase, IDisposable
{
    // Rendering is throttled to a fiftieth of the time, but still happens about once a second.
    private const int IdleFactor = 50;
    private const int FirstLines = 20;
    private static readonly TimeSpan MaxIdle = TimeSpan.FromSeconds(0.9);

    private readonly CancellationTokenSource _closed = new();
    private IDisposable? _listening;
    private int _rendering;
    private long _renderedAt;
    private TimeSpan _idle;

    [CascadingParameter]
    private protected DashboardState State { get; private set; } = null!;

    /// <summary>
    /// The number of list rows to render: a few at first, so that the page appears quickly, and all from the next render on.
    /// </summary>
    private protected int Lines(int most) => IsLive ? most : Math.Min(most, FirstLines);

    /// <summary>Whether the page is interactive. False during prerendering, when nothing may be started.</summary>
    protected bool IsLive { get; private set; }

    private protected CancellationToken Closed => _closed.Token;

    /// <summary>Whether updates are paused.</summary>
    protected virtual bool IsPaused => false;

    /// <summary>Reads data again and again until the page closes, for a fiftieth of the time but within these intervals.</summary>
    private protected async Task RepeatAsync(Func<Task> read, TimeSpan minIdle, TimeSpan maxIdle)
    {
        while (!Closed.IsCancellationRequested)
        {
            long start = State.Time.GetTimestamp();
            await read();
            StateHasChanged();
            TimeSpan idle = State.Time.GetElapsedTime(start) * IdleFactor;
            await Task.Delay(TimeSpan.FromTicks(Math.Clamp(idle.Ticks, minIdle.Ticks, maxIdle.Ticks)), State.Time, Closed)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    private protected virtual IDisposable? Listen(Action changed) => State.Mesh?.Listen(changed);

    /// <inheritdoc />
    protected override void OnAfterRender(bool firstRender)
    {
        if (!firstRender)
            return;
        IsLive = true;
        _listening = Listen(OnChanged);
        StateHasChanged();
    }

    /// <inheritdoc />
    public void Dispose()
    {
        Dispose(disposing: true);
        GC.SuppressFinalize(this);
    }

    /// <summary>Ends what the page started.</summary>
    protected virtual void Dispose(bool disposing)
    {
        _listening?.Dispose();
        _closed.Cancel();
    }

    // One render at a time, so that a slow browser is not sent more.
    private void OnChanged()
    {
        if (IsPaused || Interlocked.Exchange(ref _rendering, 1) == 1)
            return;
        if (State.Time.GetElapsedTime(_renderedAt) < _idle)
        {
            Volatile.Write(ref _rendering, 0);      // the next per-second notification renders it
            return;
        }

        _ = InvokeAsync(() =>
        {
            long start = State.Time.GetTimestamp();
            StateHasChanged();
            _renderedAt = State.Time.GetTimestamp();
            TimeSpan idle = State.Time.GetElapsedTime(start, _renderedAt) * IdleFactor;
            _idle = idle < MaxIdle ? idle : MaxIdle;
            Volatile.Write(ref _rendering, 0);
        });
    }
}
