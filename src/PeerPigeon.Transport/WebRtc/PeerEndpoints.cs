using System.Net;
using PeerPigeon.Protocol;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Transport;

/// <summary>The WebRTC endpoints of one local peer. Thread-safe.</summary>
/// <remarks>
/// Datagrams find their connection by the address they come from, so a second connection to the same peer (in another
/// network, or the successor of a dying one) gets an endpoint of its own, on a port that the system picks.
/// </remarks>
/// <param name="open">Opens an endpoint that reports silent paths to the given callback.</param>
internal sealed class PeerEndpoints(Func<Action, RtcEndpoint> open)
{
    private readonly List<Slot> _slots = [];
    private readonly Lock _gate = new();
    private ProvidedServers _servers = ProvidedServers.None;
    private bool _offersLinkLocal;
    private bool _isDisposed;

    /// <inheritdoc cref="RtcOptions.PathSilent" />
    public event Action? PathSilent;

    /// <inheritdoc cref="RtcEndpoint.IsMapped" />
    public bool IsMapped
    {
        get
        {
            lock (_gate)
                return _slots.Exists(slot => slot.Endpoint.IsMapped);
        }
    }

    /// <inheritdoc cref="RtcEndpoint.TurnFault" />
    public TurnFault? TurnFault
    {
        get
        {
            lock (_gate)
                return _slots.Select(slot => slot.Endpoint.TurnFault).FirstOrDefault(fault => fault is not null);
        }
    }

    public RtcStackConnection Create(IRtcObserver observer, PeerId remote, Roaming? roaming)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            Slot slot = _slots.Find(candidate => candidate.Remotes.Add(remote)) ?? AddSlot([remote]);
            try
            {
                return new(slot.Endpoint, observer, remote.ToShortString(), roaming, () => Leave(remote, slot));
            }
            catch
            {
                Leave(remote, slot);
                throw;
            }
        }
    }

    /// <inheritdoc cref="RtcEndpoint.Provide" />
    public void Provide(ProvidedServers servers)
    {
        lock (_gate)
        {
            _servers = servers;
            _slots.ForEach(slot => slot.Endpoint.Provide(servers));
        }
    }

    /// <inheritdoc cref="RtcEndpoint.OfferLinkLocal" />
    public void OfferLinkLocal()
    {
        lock (_gate)
        {
            _offersLinkLocal = true;
            _slots.ForEach(slot => slot.Endpoint.OfferLinkLocal());
        }
    }

    /// <inheritdoc cref="RtcEndpoint.OnNetworkChanged" />
    public void OnNetworkChanged()
    {
        lock (_gate)
            _slots.ForEach(slot => slot.Endpoint.OnNetworkChanged());
    }

    /// <summary>Hands the endpoints over to be disposed; no connection can be created afterwards.</summary>
    public RtcEndpoint[] TakeAll()
    {
        lock (_gate)
        {
            _isDisposed = true;
            RtcEndpoint[] all = [.. _slots.Select(slot => slot.Endpoint)];
            _slots.Clear();
            return all;
        }
    }

    /// <summary>Opens a port on the first endpoint, which has the configured address and lasts as long as the peer.</summary>
    public IDatagramPort? OpenDatagrams(Action<IPEndPoint, byte[]> received)
    {
        lock (_gate)
            return _isDisposed ? null : new DatagramPort((_slots.FirstOrDefault() ?? AddSlot([])).Endpoint, received);
    }

    private Slot AddSlot(HashSet<PeerId> remotes)
    {
        Slot slot = new(open(() => PathSilent?.Invoke()), remotes);
        slot.Endpoint.Provide(_servers);
        if (_offersLinkLocal)
            slot.Endpoint.OfferLinkLocal();
        _slots.Add(slot);
        return slot;
    }

    /// <summary>A connection is over. Its endpoint stays if it is the peer's first one, because its port may be known.</summary>
    private void Leave(PeerId remote, Slot slot)
    {
        lock (_gate)
        {
            slot.Remotes.Remove(remote);
            if (slot.Remotes.Count > 0 || _slots.IndexOf(slot) <= 0)
                return;
            _slots.Remove(slot);
        }

        _ = slot.Endpoint.DisposeAsync().AsTask();
    }

    /// <summary>One endpoint, and the peers that it has connections to.</summary>
    private sealed record Slot(RtcEndpoint Endpoint, HashSet<PeerId> Remotes);

    private sealed class DatagramPort : IDatagramPort
    {
        private readonly RtcEndpoint _endpoint;
        private volatile Action<IPEndPoint, byte[]>? _received;

        public DatagramPort(RtcEndpoint endpoint, Action<IPEndPoint, byte[]> received)
        {
            _endpoint = endpoint;
            _received = received;
            endpoint.ReceivePlain((from, datagram) => _received?.Invoke(from, datagram));
        }

        public void Send(IPEndPoint to, byte[] datagram) => _endpoint.SendPlain(to, datagram);

        public void Dispose() => _received = null;
    }
}
