using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.RemotePeerProtocol;

namespace PeerPigeon.Actors.Links;

/// <summary>Measures a link with pings: whether the peer still answers, how far it lags behind, and the round-trip time.</summary>
internal sealed class LinkHealth
{
    private readonly RemotePeerContext _context;
    private readonly LinkLagDetector _lag;
    private readonly RoundTripMeter _roundTrip;

    public LinkHealth(RemotePeerContext context)
    {
        LinkOutput output = context.Output;
        _context = context;
        _lag = new(output.SendControl, context.Clock, output.OnBehind);
        _roundTrip = new(output, context.Clock);
        Probes = new(context.Mesh.Settings.Link.ProbeTimeout, context.Remote, output, context.Clock, context.EndLink);
        Probes.Overdue += () => context.Owner.Tell(new ProbeOverdue(context.Remote.Id), context.Self);
        output.Sent += OnSent;
    }

    public LinkProbes Probes { get; }

    public void Start(ILink link) => _roundTrip.Start(link is DirectLink direct ? direct.OnRoundTrip : null);

    public void Stop()
    {
        Probes.Stop();
        _lag.Stop();
    }

    /// <summary>A frame other than a ping or pong has arrived.</summary>
    public void OnTraffic() => _roundTrip.OnTraffic();

    public void OnPong(LinkControl.Pong pong)
    {
        Probes.OnPong(pong);
        _lag.OnPong(pong);
        _roundTrip.OnPong(pong);
        _context.Output.OnPong(pong);
    }

    private void OnSent(int bytes)
    {
        if (_context.Remote.IsNative)
            _lag.OnSent(bytes);
        _roundTrip.OnTraffic();
    }
}
