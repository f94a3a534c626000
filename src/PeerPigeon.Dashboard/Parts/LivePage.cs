using Microsoft.AspNetCore.Components;

namespace PeerPigeon.Dashboard.Parts;

/// <summary>The base class of pages that re-render when their data changes, at most a few times a second.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class LivePage : ComponentBase, IDisposable
{
    // Rendering is throttled to a fiftieth of the time, but still happens about once a second.
    private const int Rest = 50;
    private const int FirstLines = 20;
    private static readonly TimeSpan LongestRest = TimeSpan.FromSeconds(0.9);

    private IDisposable? _listening;
    private int _drawing;
    private long _drawn;
    private TimeSpan _rest;

    [Inject]
    private protected DashboardState State { get; private set; } = null!;

    /// <summary>
    /// The number of list rows to render: a few at first, so that the page appears quickly, and all from the next render on.
    /// </summary>
    private protected int Lines(int most) => IsLive ? most : Math.Min(most, FirstLines);

    /// <summary>Whether the page is interactive. False during prerendering, when nothing may be started.</summary>
    protected bool IsLive { get; private set; }

    /// <summary>Whether updates are paused.</summary>
    protected virtual bool IsPaused => false;

    private protected virtual IDisposable? Listen(Action changed) => State.Mesh?.Listen(changed);

    /// <inheritdoc />
    protected override void OnAfterRender(bool firstRender)
    {
        if (!firstRender)
            return;
        IsLive = true;
        _listening = Listen(OnPulse);
        StateHasChanged();
    }

    /// <inheritdoc />
    public void Dispose()
    {
        Dispose(disposing: true);
        GC.SuppressFinalize(this);
    }

    /// <summary>Ends what the page started.</summary>
    protected virtual void Dispose(bool disposing) => _listening?.Dispose();

    // One render at a time, so that a slow browser is not sent more.
    private void OnPulse()
    {
        if (IsPaused || Interlocked.Exchange(ref _drawing, 1) == 1)
            return;
        if (State.Time.GetElapsedTime(_drawn) < _rest)
        {
            Volatile.Write(ref _drawing, 0);      // the next per-second notification renders it
            return;
        }

        _ = InvokeAsync(() =>
        {
            long start = State.Time.GetTimestamp();
            StateHasChanged();
            _drawn = State.Time.GetTimestamp();
            TimeSpan rest = State.Time.GetElapsedTime(start, _drawn) * Rest;
            _rest = rest < LongestRest ? rest : LongestRest;
            Volatile.Write(ref _drawing, 0);
        });
    }
}
