using PeerPigeon.Actors;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>Checks that the status that a mesh reports is self-consistent and matches the true state of the world.</summary>
internal sealed class StatusTruthful(SimulatedWorld world, Findings findings) : Checker(world, findings)
{
    /// <summary>How long a change may take from the wire to the status.</summary>
    public static readonly TimeSpan Lag = TimeSpan.FromSeconds(5);

    // Reused, because they are filled for every peer every second.
    private readonly HashSet<PeerId> _remotes = [];
    private readonly HashSet<(PeerId Remote, NetworkName Network)> _links = [];

    public override void StatusChanged(SimulatedPeer peer, MeshStatusChanged change) => CheckConsistency(peer, change.Status);

    public override void Sample(DateTimeOffset now)
    {
        foreach (SimulatedPeer peer in World.Peers)
        {
            if (!peer.IsUp)
                continue;
            MeshStatus status = peer.Mesh.GetStatus();
            CheckConsistency(peer, status);
            if (status.AllowGlobalFallback != peer.AllowsFallback)
                ReportStatus(peer, "allowed", $"reports allowGlobalFallback {status.AllowGlobalFallback}");
            if (!peer.AllowsFallback && (status.IsInFallbackMode || status.Fallback.State is FallbackPhase.Fallback or FallbackPhase.Returning))
                ReportStatus(peer, "forbidden", $"is in '{status.NetworkName}', phase {status.Fallback.State}, although fallback is forbidden");
            if (now - peer.LastChange < Lag || now < peer.Hub.UncertainUntil)
                continue;
            if (status.Connected != peer.AnnouncedSince is not null)
                ReportStatus(peer, "connected", $"reports connected {status.Connected}; hub session open: {peer.AnnouncedSince is not null}");
            CheckLinks(peer, status);
        }
    }

    private void CheckConsistency(SimulatedPeer peer, MeshStatus status)
    {
        if (status.OriginalNetworkName != peer.Home)
            ReportStatus(peer, "original", $"reports that its home is '{status.OriginalNetworkName}'");
        if (status.IsInFallbackMode != (status.NetworkName != status.OriginalNetworkName))
            ReportStatus(peer, "mode", $"reports isInFallbackMode {status.IsInFallbackMode} in '{status.NetworkName}'");
        bool away = status.NetworkName != status.OriginalNetworkName;
        if (away && status.Fallback.State is FallbackPhase.Home or FallbackPhase.Thin)
            ReportStatus(peer, "phase", $"reports phase {status.Fallback.State} in '{status.NetworkName}'");
        if (!away && status.Fallback.State == FallbackPhase.Returning)
            ReportStatus(peer, "returning", $"reports phase Returning in '{status.NetworkName}'");
        if (status.Fallback.Since > (Now + peer.GreatestClockSkew).ToUnixTimeMilliseconds())
            ReportStatus(peer, "since", "reports that its phase began in the future");
    }

    private void CheckLinks(SimulatedPeer peer, MeshStatus status)
    {
        IReadOnlyList<MeshPeer> shown = [.. peer.Mesh.GetPeers(), .. peer.Mesh.GetOnDemandLinks()];
        _remotes.Clear();
        _links.Clear();
        foreach (TappedLink link in peer.Links)
        {
            _remotes.Add(link.Remote);
            _links.Add((link.Remote, link.Network));
        }

        int distinct = _remotes.Count;
        if (status.ConnectedCount + status.OnDemandLinkCount != shown.Count || shown.Count < distinct || shown.Count > peer.Links.Count)
            ReportStatus(
                peer,
                "count",
                $"reports connectedCount {status.ConnectedCount}, shows {shown.Count} peers, has {peer.Links.Count} links to {distinct} peers");
        foreach (MeshPeer other in shown)
        {
            if (!_links.Contains((other.PeerId, other.NetworkName)))
                ReportStatus(peer, $"link {other.PeerId}", $"shows a link with {other.PeerId} in '{other.NetworkName}' that does not exist");
        }
    }

    private void ReportStatus(SimulatedPeer peer, string what, string detail) => Report($"{what} {peer.Id}", $"{peer.Id} of '{peer.Home}' {detail}");
}
