using System.Globalization;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>Tracks one broadcast of an application and its deliveries.</summary>
internal sealed class TrackedBroadcast(int number, Participant sender, NetworkName active, bool carry, DateTimeOffset at)
{
    public int Number => number;

    public Participant Sender => sender;

    public int SenderIncarnation { get; } = sender.Incarnation;

    /// <summary>The network that was active when it was sent. For a peer in a shard, that is when the shard runs the call.</summary>
    public NetworkName Active { get; set; } = active;

    public bool Carry => carry;

    public DateTimeOffset At => at;

    /// <summary>The network in which it was seen on a link.</summary>
    public NetworkName? SeenIn { get; set; }

    /// <summary>The result of the API call.</summary>
    public Task<SentMessage>? Answer { get; set; }

    /// <summary>The incarnations that received it. Unordered: use it only for lookups.</summary>
    public HashSet<int> ReachedIncarnations { get; } = [];

    /// <summary>The peers that received it.</summary>
    public HashSet<PeerId> Reached { get; } = [];

    /// <summary>The expected recipients: the peers connected to the sender in the active network when it was sent.</summary>
    public List<(Participant Peer, int Incarnation)> Audience { get; } = [];

    /// <summary>The text: its number and the network for which it is meant, unless it may be carried elsewhere.</summary>
    public string Text => string.Create(CultureInfo.InvariantCulture, $"#{number} {(carry ? "carry" : Active.Value)}");
}

/// <summary>Sends and records the broadcasts of all applications in a world.</summary>
internal sealed class MessageLedger(SimulatedWorld world)
{
    private readonly List<TrackedBroadcast> _all = [];

    public IReadOnlyList<TrackedBroadcast> All => _all;

    /// <summary>Broadcasts from a participant now. The world is settled first, so that the active network cannot change before the call.</summary>
    /// <param name="carry">Whether the message may be carried over to another network.</param>
    /// <param name="padding">Spaces that a native peer appends, to load the links.</param>
    public TrackedBroadcast Broadcast(Participant sender, bool carry = false, int padding = 0)
    {
        world.Settle();
        var sent = new TrackedBroadcast(_all.Count, sender, sender.Active, carry && sender is SimulatedPeer, world.Now);
        _all.Add(sent);
        if (sender is SimulatedPeer peer)
        {
            peer.Host.Begin(() =>
            {
                sent.Active = peer.Mesh.NetworkName;
                return sent.Answer = peer.Mesh.SendMessageAsync(sent.Text + new string(' ', padding), new SendOptions(sent.Carry));
            });
            world.Settle();
        }
        else if (sender is LegacyPeer legacyPeer)
            legacyPeer.Broadcast(sent.Text);

        return sent;
    }

    public bool TryFind(string text, out TrackedBroadcast sent)
    {
        sent = null!;
        if (text.Length < 2 || text[0] != '#')
            return false;
        int end = text.IndexOf(' ', StringComparison.Ordinal);
        if (!int.TryParse(text.AsSpan(1, (end < 0 ? text.Length : end) - 1), NumberStyles.None, CultureInfo.InvariantCulture, out int number)
            || number >= _all.Count)
            return false;
        sent = _all[number];
        return true;
    }

    /// <summary>Finds the recorded broadcast that a gossip frame carries.</summary>
    public bool TryFind(ReadOnlySpan<byte> frame, out TrackedBroadcast sent)
    {
        sent = null!;
        if (!Wire.TryGetField(frame, "\"content\":\"#"u8, out ReadOnlySpan<byte> text))
            return false;
        int end = text.IndexOf((byte)' ');
        if (!System.Buffers.Text.Utf8Parser.TryParse(end < 0 ? text : text[..end], out int number, out _) || number < 0 || number >= _all.Count)
            return false;
        sent = _all[number];
        return true;
    }
}
