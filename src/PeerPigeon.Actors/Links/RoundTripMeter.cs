using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Links;

/// <summary>Measures the round trip of a direct link with pings. A WebRTC link measures its own.</summary>
/// <remarks>It pings when the link opens and then only along with other traffic, so an idle link sends nothing and needs no timer.</remarks>
/// <param name="output">Sends the pings.</param>
internal sealed class RoundTripMeter(LinkOutput output, IActorClock clock)
{
    // Above the nonces of probes, and below those of LinkLagDetector, which takes a pong as the answer to all of its lower nonces.
    private const long FirstNonce = 1L << 39;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private long _nonce = FirstNonce;
    private MonotonicTime _sentAt;
    private Action<TimeSpan>? _measured;

    /// <summary>Takes the first measurement when a link opens.</summary>
    /// <param name="measured">Receives the measurements; null for a link that needs none.</param>
    public void Start(Action<TimeSpan>? measured)
    {
        _measured = measured;
        if (measured is not null)
            Ping();
    }

    /// <summary>Measures again if that is due. Pings and pongs must not count as traffic, or two peers would keep each other measuring.</summary>
    public void OnTraffic()
    {
        if (_measured is not null && clock.Now - _sentAt >= Interval)
            Ping();
    }

    public void OnPong(LinkControl.Pong pong)
    {
        if (pong.Nonce == _nonce)
            _measured?.Invoke(clock.Now - _sentAt);
    }

    private void Ping()
    {
        _sentAt = clock.Now;
        output.SendControl(new LinkControl.Ping(++_nonce));
    }
}
