namespace PeerPigeon.Simulation;

/// <summary>The timers of a simulated legacy peer. They do not fire after the peer has left or crashed.</summary>
internal sealed class LegacyTimers(Participant peer)
{
    public DateTimeOffset Now => peer.World.Now;

    public void After(TimeSpan delay, Action action)
    {
        int incarnation = peer.Incarnation;
        peer.World.After(delay, () =>
        {
            if (peer.Incarnation == incarnation && peer.IsUp)
                action();
        });
    }

    public void Repeat(TimeSpan interval, Action action) => After(interval, () =>
    {
        action();
        Repeat(interval, action);
    });
}
