using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Requests a link to the member at the other end of a tunnel, so that other members need not forward its packets.</summary>
/// <remarks>A member with more tunnels than links keeps replacing them, so the pause doubles until a link lasts.</remarks>
internal sealed class LinkDemand(SessionTransport transport, PeerId member)
{
    private static readonly TimeSpan MinPause = TimeSpan.FromSeconds(15), MaxPause = TimeSpan.FromMinutes(16);

    private TimeSpan _pause = MinPause, _requestedAt = -MinPause;

    public void OnTraffic()
    {
        TimeSpan elapsed = transport.Scheduler.Now - _requestedAt;
        if (elapsed < _pause || member == transport.Mesh.Self)
            return;
        if (transport.LinkTo(member) is null)
        {
            (_requestedAt, _pause) = (transport.Scheduler.Now, _pause < MaxPause ? 2 * _pause : MaxPause);
            transport.RequestLink(member);
        }
        else if (elapsed > MaxPause)
        {
            _pause = MinPause;
        }
    }
}
