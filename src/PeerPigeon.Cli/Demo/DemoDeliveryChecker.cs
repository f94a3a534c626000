using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Demo;

/// <summary>Records the demo's sent and received messages, to check that none was lost, duplicated or delivered to the wrong peer.</summary>
internal sealed class DemoDeliveryChecker
{
    private readonly IReadOnlyList<DemoPeer> _peers;
    private readonly Lock _gate = new();
    private readonly List<SentEntry> _sent = [];
    private readonly Dictionary<(PeerId By, string MessageId), int> _received = [];
    private readonly HashSet<PeerId> _ids;
    private readonly HashSet<(DemoPeer Peer, NetworkName Network)> _allowed = [];
    private readonly List<string> _leaks = [];

    public DemoDeliveryChecker(IReadOnlyList<DemoPeer> peers)
    {
        _peers = peers;
        _ids = [.. peers.Select(peer => peer.Mesh.PeerId)];
        foreach (DemoPeer peer in peers)
            peer.Mesh.MessageReceived += (_, message) => OnReceived(peer, message);
    }

    /// <summary>Whether the scenario is still running. Messages received afterwards are not checked.</summary>
    public bool IsRecording { get; set; } = true;

    /// <summary>Allows a peer to also receive the messages of another network.</summary>
    public void Admit(DemoPeer peer, NetworkName network)
    {
        lock (_gate)
            _allowed.Add((peer, network));
    }

    /// <summary>Records a sent message.</summary>
    /// <param name="audience">The expected recipients.</param>
    /// <param name="direct">Whether it is a direct message.</param>
    public void RecordSent(DemoPeer from, IReadOnlyCollection<DemoPeer> audience, string text, string messageId, bool direct)
    {
        lock (_gate)
            _sent.Add(new(from, [.. audience], text, messageId, direct));
    }

    /// <summary>Describes each current violation. Empty if every message reached exactly its expected recipients, once each.</summary>
    public IReadOnlyList<string> Faults()
    {
        lock (_gate)
            return [.. _leaks, .. _sent.SelectMany(sent => _peers.Select(peer => Fault(sent, peer)).OfType<string>())];
    }

    private string? Fault(SentEntry sent, DemoPeer peer)
    {
        int times = _received.GetValueOrDefault((peer.Mesh.PeerId, sent.MessageId));
        bool meant = sent.Audience.Contains(peer);
        return (meant, times) switch
        {
            (true, 1) or (false, 0) => null,
            (true, 0) => $"{peer.Name} in {peer.Home} did not receive '{sent.Text}' from {sent.From.Name}",
            (true, _) => $"{peer.Name} in {peer.Home} received '{sent.Text}' from {sent.From.Name} {times} times",
            (false, _) => $"{peer.Name} in {peer.Home} received '{sent.Text}', which {sent.From.Name} in {sent.From.Home} sent to {(sent.Direct ? sent.Audience.First().Name : "its network")}",
        };
    }

    private void OnReceived(DemoPeer by, MeshMessage message)
    {
        // Ignore the messages of external peers that join during the scenario.
        if (!IsRecording || !_ids.Contains(message.From))
            return;
        lock (_gate)
        {
            var key = (by.Mesh.PeerId, message.MessageId);
            _received[key] = _received.GetValueOrDefault(key) + 1;
            if (message.NetworkName != by.Home && !_allowed.Contains((by, message.NetworkName)))
                _leaks.Add(
                    $"{by.Name} in {by.Home} received a message from {message.NetworkName}: {message.Content.ToString(Newtonsoft.Json.Formatting.None)}");
        }
    }

    private sealed record SentEntry(DemoPeer From, HashSet<DemoPeer> Audience, string Text, string MessageId, bool Direct);
}
