using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Demo;

/// <summary>Records the demo's sent and received messages, to check that none was lost, duplicated or delivered to the wrong peer.</summary>
internal sealed class DemoLedger
{
    private readonly IReadOnlyList<DemoPeer> _cast;
    private readonly Lock _gate = new();
    private readonly List<Said> _said = [];
    private readonly Dictionary<(PeerId By, string MessageId), int> _heard = [];
    private readonly HashSet<PeerId> _ids;
    private readonly HashSet<(DemoPeer Peer, NetworkName Network)> _guests = [];
    private readonly List<string> _crossed = [];

    public DemoLedger(IReadOnlyList<DemoPeer> cast)
    {
        _cast = cast;
        _ids = [.. cast.Select(peer => peer.Mesh.PeerId)];
        foreach (DemoPeer peer in cast)
            peer.Mesh.MessageReceived += (_, message) => Hear(peer, message);
    }

    /// <summary>Whether the scenario is still running. Messages received afterwards are not checked.</summary>
    public bool IsOpen { get; set; } = true;

    /// <summary>Allows a peer to also receive the messages of another network.</summary>
    public void Admit(DemoPeer peer, NetworkName network)
    {
        lock (_gate)
            _guests.Add((peer, network));
    }

    /// <summary>Records a sent message.</summary>
    /// <param name="from">The sender.</param>
    /// <param name="audience">The expected recipients.</param>
    /// <param name="text">The content.</param>
    /// <param name="messageId">The message id.</param>
    /// <param name="direct">Whether it is a direct message.</param>
    public void Say(DemoPeer from, IReadOnlyCollection<DemoPeer> audience, string text, string messageId, bool direct)
    {
        lock (_gate)
            _said.Add(new(from, [.. audience], text, messageId, direct));
    }

    /// <summary>Describes each current violation. Empty if every message reached exactly its expected recipients, once each.</summary>
    public IReadOnlyList<string> Faults()
    {
        lock (_gate)
            return [.. _crossed, .. _said.SelectMany(said => _cast.Select(peer => Fault(said, peer)).OfType<string>())];
    }

    private string? Fault(Said said, DemoPeer peer)
    {
        int times = _heard.GetValueOrDefault((peer.Mesh.PeerId, said.MessageId));
        bool meant = said.Audience.Contains(peer);
        return (meant, times) switch
        {
            (true, 1) or (false, 0) => null,
            (true, 0) => $"{peer.Name} in {peer.Home} did not hear '{said.Text}' from {said.From.Name}",
            (true, _) => $"{peer.Name} in {peer.Home} heard '{said.Text}' from {said.From.Name} {times} times",
            (false, _) => $"{peer.Name} in {peer.Home} heard '{said.Text}', which {said.From.Name} in {said.From.Home} said to {(said.Direct ? said.Audience.First().Name : "its network")}",
        };
    }

    private void Hear(DemoPeer by, MeshMessage message)
    {
        // Ignore the messages of external peers that join during the scenario.
        if (!IsOpen || !_ids.Contains(message.From))
            return;
        lock (_gate)
        {
            var key = (by.Mesh.PeerId, message.MessageId);
            _heard[key] = _heard.GetValueOrDefault(key) + 1;
            if (message.NetworkName != by.Home && !_guests.Contains((by, message.NetworkName)))
                _crossed.Add(
                    $"{by.Name} in {by.Home} heard a line of {message.NetworkName}: {message.Content.ToString(Newtonsoft.Json.Formatting.None)}");
        }
    }

    private sealed record Said(DemoPeer From, HashSet<DemoPeer> Audience, string Text, string MessageId, bool Direct);
}
