using System.Text;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>
/// Base class of native peers, legacy peers and adversaries in a simulated world. It holds the true state of their links and hub session.
/// </summary>
public abstract class Participant
{
    private readonly List<TappedLink> _links = [];

    private protected Participant(SimulatedWorld world, int index, PeerId id, NetworkName home, SimulatedHub hub)
    {
        World = world;
        Index = index;
        Id = id;
        Home = home;
        Hub = hub;
        IdText = id.ToString();
        HomeOnWire = home.WireName.StartsWith(Wire.NetworkPrefix, StringComparison.Ordinal) ? Encoding.UTF8.GetBytes(home.WireName) : [];
    }

    /// <summary>Its id.</summary>
    public PeerId Id { get; }

    /// <summary>Its home network.</summary>
    public NetworkName Home { get; }

    /// <summary>The hub that it connects to.</summary>
    public SimulatedHub Hub { get; }

    /// <summary>Whether its process runs and was told to connect.</summary>
    public bool IsUp { get; private protected set; }

    /// <summary>The network in which it publishes now.</summary>
    public abstract NetworkName Active { get; }

    internal string IdText { get; }

    /// <summary>The only network name that may appear in its traffic; empty if its home lacks <see cref="Wire.NetworkPrefix"/>.</summary>
    internal byte[] HomeOnWire { get; }

    internal SimulatedWorld World { get; }

    /// <summary>Its index in the world's list of participants.</summary>
    internal int Index { get; }

    /// <summary>Identifies its current run, uniquely within the world. It changes on a restart, which loses the peer's state.</summary>
    internal int Incarnation { get; private protected set; }

    /// <summary>When it first announced on its current hub connection; null if it has no session.</summary>
    internal DateTimeOffset? AnnouncedSince { get; private set; }

    /// <summary>The network that it last announced on its current hub connection.</summary>
    internal NetworkName? Announced { get; private set; }

    /// <summary>Its ends of open links.</summary>
    internal IReadOnlyList<TappedLink> Links => _links;

    /// <summary>When it last lost a link in its home network that had lasted for a second at least.</summary>
    internal DateTimeOffset LastHomeLink { get; private set; }

    /// <summary>When its hub connection last ended.</summary>
    internal DateTimeOffset SessionEndedAt { get; private set; }

    /// <summary>When it last announced, or a link of it opened or ended.</summary>
    internal DateTimeOffset LastChange { get; private set; }

    /// <summary>Whether it never falls back.</summary>
    internal virtual bool IsStrict => true;

    /// <summary>Slows down the reading of its links; null: it reads at once.</summary>
    internal ThrottledReader? Reader { get; private set; }

    /// <summary>Limits how fast it reads its links.</summary>
    /// <param name="bytesPerSecond">0: it stops reading; null: no limit.</param>
    internal void LimitReading(long? bytesPerSecond)
    {
        Reader?.Flush();
        Reader = bytesPerSecond is { } rate ? new(World, rate) : null;
    }

    internal bool HasLink(NetworkName network)
    {
        foreach (TappedLink link in _links)
        {
            if (link.Network == network)
                return true;
        }

        return false;
    }

    internal void LinkOpened(TappedLink link)
    {
        _links.Add(link);
        LastChange = World.Now;
        World.Observers.LinkOpened(link);
    }

    internal void LinkClosed(TappedLink link)
    {
        bool wasOpen = _links.Remove(link);
        if (!wasOpen)
            return;
        LastChange = World.Now;
        if (link.Network == Home && World.Now - link.OpenedAt >= TimeSpan.FromSeconds(1))
            LastHomeLink = World.Now;
        World.Observers.LinkClosed(link);
    }

    internal void OnAnnounced(NetworkName network)
    {
        LastChange = World.Now;
        AnnouncedSince ??= World.Now;
        Announced = network;
        World.Observers.SessionChanged(this);
    }

    internal void SessionEnded()
    {
        if (Announced is null)
            return;
        LastChange = World.Now;
        SessionEndedAt = World.Now;
        AnnouncedSince = null;
        Announced = null;
        World.Observers.SessionChanged(this);
    }

    private protected void Died()
    {
        IsUp = false;
        foreach (TappedLink link in _links.ToArray())
            LinkClosed(link);
        SessionEnded();
    }
}
