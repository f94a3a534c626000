using System.Net;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Signaling;

/// <summary>One LAN session, from its connection to its end.</summary>
/// <param name="number">Identifies the events of its connection. A later session has a greater number.</param>
/// <param name="remote">The address of the other end.</param>
/// <param name="dialed">The listener that this peer has dialed; null for an accepted connection.</param>
internal sealed class LanSessionEntry(int number, LanSession channel, IPAddress remote, LanListener? dialed)
{
    // A handshake for a link takes a dozen signals at most.
    private TokenBucket _signals = new(perSecond: 50, burst: 200);

    public int Number => number;

    public LanSession Channel => channel;

    public IPAddress Remote => remote;

    public LanListener? Dialed => dialed;

    /// <summary>The member; null until the handshake is complete and the session is admitted.</summary>
    public PeerId? Peer { get; set; }

    /// <summary>Counts a received message; false if the other end exceeds its rate.</summary>
    public bool TryCount(MonotonicTime now) => _signals.TryTake(now);
}

/// <summary>The bounded table of LAN sessions. Two members that dial each other at once keep both sessions, and send on the later one.</summary>
internal sealed class LanSessions
{
    // A server is called by every leaf in its LAN. One address gets only a share of the handshakes, so that it cannot keep the others out.
    private const int MaxAccepted = 512, MaxHandshakes = 64, MaxHandshakesPerAddress = 16;

    private readonly SortedDictionary<int, LanSessionEntry> _entries = [];
    private readonly SortedDictionary<PeerIdentity, List<LanSessionEntry>> _byPeer = [];

    public IEnumerable<LanSessionEntry> All => _entries.Values;

    /// <summary>The number of members that have a session.</summary>
    public int PeerCount => _byPeer.Count;

    public LanSessionEntry? Find(int number) => _entries.GetValueOrDefault(number);

    /// <summary>The sessions with a member, in the order in which they opened.</summary>
    public IReadOnlyList<LanSessionEntry> With(PeerId peer) => _byPeer.GetValueOrDefault(peer) ?? [];

    public bool MayAccept(IPAddress remote)
    {
        LanSessionEntry[] accepted = [.. All.Where(entry => entry.Dialed is null)];
        LanSessionEntry[] handshakes = Array.FindAll(accepted, entry => entry.Peer is null);
        return accepted.Length < MaxAccepted && handshakes.Length < MaxHandshakes
            && handshakes.Count(entry => entry.Remote.Equals(remote)) < MaxHandshakesPerAddress;
    }

    public void Add(LanSessionEntry entry) => _entries.Add(entry.Number, entry);

    /// <summary>Admits a session whose handshake is complete.</summary>
    public void Open(LanSessionEntry entry, PeerId peer)
    {
        entry.Peer = peer;
        _byPeer[peer] = [.. With(peer), entry];
    }

    /// <returns>False if it was removed already.</returns>
    public bool Remove(LanSessionEntry entry)
    {
        if (entry.Peer is { } peer && _byPeer.TryGetValue(peer, out List<LanSessionEntry>? sessions))
        {
            bool wasListed = sessions.Remove(entry);
            if (wasListed && sessions.Count == 0)
                _byPeer.Remove(peer);
        }

        return _entries.Remove(entry.Number);
    }
}
