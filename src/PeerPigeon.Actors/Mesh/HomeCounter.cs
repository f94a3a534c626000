using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Documents;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Actors.Signaling;

namespace PeerPigeon.Actors.Mesh;

/// <summary>
/// Combines what the hub, the LAN and the topology know about the other peers at home. The storage actor needs to know whether to wait for them.
/// </summary>
internal sealed class HomeCounter(MeshActorContext context)
{
    private readonly OverlayView _overlay = context.View.Overlay;
    private bool _isAloneAtHub;
    private int _onlyLegacyPeers;
    private bool _waitsWithLeaves;

    /// <summary>Forgets the counts, because the peer is about to join its home network.</summary>
    public void Reset()
    {
        _overlay.ExpectsLanPeers = context.Mesh.Ports.Lan is not null;
        _isAloneAtHub = false;
        _onlyLegacyPeers = 0;
        _waitsWithLeaves = false;
    }

    public void OnAssessed(FallbackProtocol.Assessed assessed)
    {
        _isAloneAtHub = StorageProtocol.HomeCounted.Of(assessed).IsAlone;
        NotifyStorage();
    }

    // The fallback never sees what LAN discovery finds, only the links that result.
    public void OnLanCounted(LanProtocol.Counted counted)
    {
        _overlay.ExpectsLanPeers = counted.IsSearching || counted.Peers > 0;
        context.Report.On(counted);
        NotifyStorage();
    }

    public void OnPeersCounted(NetworkProtocol.PeersCounted counted)
    {
        if (_onlyLegacyPeers != counted.OnlyLegacyPeers)
        {
            _onlyLegacyPeers = counted.OnlyLegacyPeers;
            NotifyStorage();
        }

        if (_waitsWithLeaves != counted.WaitsWithLeaves)
        {
            _waitsWithLeaves = counted.WaitsWithLeaves;
            context.Children.Fallback.Tell(counted);
        }

        if (_overlay.AwaitsServer != counted.AwaitsServer)
        {
            _overlay.AwaitsServer = counted.AwaitsServer;
            context.Children.Monitor.Tell(new MonitorProtocol.Review());
        }
    }

    private void NotifyStorage()
    {
        MeshStatus status = context.Status;
        bool isLanEmpty = !_overlay.ExpectsLanPeers;
        bool isAlone = status.IsLanOnly ? status.ConnectedCount == 0 : _isAloneAtHub;

        // A peer that the hub counts but has not introduced may be native: it is in fallback, or beyond the hub's sample.
        int? others = (status.Hub.HomeCount - 1) ?? status.Fallback.HomePeers;
        bool areAllLegacy = isLanEmpty && status.Connected && _onlyLegacyPeers == others;
        StorageProtocol.HomeCounted counted = new(isLanEmpty && isAlone) { OnlyLegacyPeers = areAllLegacy ? _onlyLegacyPeers : 0 };
        context.Children.Storage.Tell(counted);
    }
}
