using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Members;

/// <summary>Whether a peer has received the members that are reachable now.</summary>
internal enum DirectoryState
{
    /// <summary>The peer is joining, or is fetching the members behind a new link.</summary>
    Pending,

    /// <summary>The member list is complete.</summary>
    Complete,

    /// <summary>The peer has no link, although the network may have other members.</summary>
    Disconnected,
}

/// <summary>Decides the <see cref="DirectoryState"/> of one network.</summary>
/// <remarks>
/// The directory is complete when a neighbour with a complete one has sent all of it. If there is no such neighbour, as when a whole network starts
/// or its only server restarts, it is complete when it has as many members as the hub counts, or when members stop arriving.
/// </remarks>
internal sealed class DirectoryProgress(MemberList members, MemberLinks links, IActorClock clock)
{
    // Peers that are started together do not connect at the same instant.
    private static readonly TimeSpan FirstLinkTimeout = TimeSpan.FromSeconds(10), StartSpread = TimeSpan.FromSeconds(2);

    private MonotonicTime _notBefore = clock.Now + FirstLinkTimeout;
    private MonotonicTime _arrivedAt;
    private bool _isReceived;

    /// <summary>Raised when the directory has become complete.</summary>
    public event Action? Completed;

    /// <summary>Whether the members behind a new link are being fetched.</summary>
    public bool IsFetching { get; set => Set(ref field, value); }

    /// <inheritdoc cref="MemberList.Expected" />
    public int? Expected
    {
        get => members.Expected;
        set
        {
            members.Expected = value;
            Review();
        }
    }

    /// <summary>Whether this peer is a leaf with an uplink, and so relies on it instead of counting.</summary>
    public bool IsServed { get; set => Set(ref field, value); }

    // A member that the hub counts may need a failed handshake and a pause before it arrives.
    private TimeSpan ArrivalGap => TimeSpan.FromSeconds(Expected is null || members.View.IsPartial ? 5 : 20);

    public void OnLinkUp()
    {
        if (links.Count == 1)
            _notBefore = clock.Now + StartSpread;
        OnArrival();
    }

    public void OnLastLinkClosed()
    {
        _isReceived = false;
        _notBefore = clock.Now;
        Review();
    }

    /// <summary>A link has opened, or a member was added or confirmed.</summary>
    public void OnArrival()
    {
        _arrivedAt = clock.Now;
        Review();
    }

    /// <summary>A neighbour with a complete directory has sent all of it.</summary>
    public void OnReceived()
    {
        _isReceived = true;
        members.SuspectUnconfirmed();
        Review();
    }

    public void Review()
    {
        MonotonicTime now = clock.Now;
        bool isAwaitingAnnouncements = !_isReceived && !IsFetching && !IsServed;
        if (isAwaitingAnnouncements && links.Count > 0 && now >= _notBefore)
            _isReceived = now >= _arrivedAt + ArrivalGap || members.View.Entries.Count(member => member.IsConfirmed) + 1 >= Expected;

        DirectoryState before = members.Directory;
        members.Directory = now < _notBefore ? DirectoryState.Pending
            : links.Count == 0 ? (Expected <= 1 ? DirectoryState.Complete : DirectoryState.Disconnected)
            : _isReceived && !IsFetching ? DirectoryState.Complete : DirectoryState.Pending;
        MonotonicTime next = now < _notBefore ? _notBefore : _arrivedAt + ArrivalGap;
        if (members.Directory == DirectoryState.Pending && next > now)
            clock.Once(this, next - now, Review);
        if (members.Directory == DirectoryState.Complete && before != DirectoryState.Complete)
            Completed?.Invoke();
    }

    private void Set<T>(ref T field, T value)
    {
        field = value;
        Review();
    }
}
