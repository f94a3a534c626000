using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Records;

/// <summary>A DHT component with pending work that can time out.</summary>
internal interface IDhtWork
{
    bool IsWaiting { get; }

    /// <summary>Handles the timeouts and other work that are due.</summary>
    void Check(MonotonicTime now);
}

/// <summary>A shared timer that polls the DHT components five times a second while any of them has pending work.</summary>
internal sealed class DhtTicks(IActorClock clock)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    private IDhtWork[] _parts = [];

    /// <summary>Registers the components; call it once. Components whose timeouts may unblock others come first.</summary>
    public void Register(params IDhtWork[] parts) => _parts = parts;

    /// <summary>Starts the timer unless it is running.</summary>
    public void Start()
    {
        if (!clock.IsRunning("tick"))
            clock.Every("tick", Interval, OnTick);
    }

    private void OnTick()
    {
        MonotonicTime now = clock.Now;
        foreach (IDhtWork part in _parts)
            part.Check(now);
        if (!_parts.Any(static part => part.IsWaiting))
            clock.Cancel("tick");
    }
}
