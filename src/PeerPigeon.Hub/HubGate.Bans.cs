using System.Net;
using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <content>The operator's API for bans.</content>
public sealed partial class HubGate
{
    /// <summary>The active bans, latest expiry first.</summary>
    public IReadOnlyList<HubBan> Bans => _context.Limiter.BansAt(_time.Now);

    /// <summary>Bans an IP address, or the /64 prefix of an IPv6 address, and closes its sessions.</summary>
    /// <param name="address">The address as the hub sees it. Behind a proxy whose forwarded headers are not trusted, that is the proxy's.</param>
    /// <param name="duration">The length of the ban: positive and less than 400 days. Defaults to <c>bans.duration</c>.</param>
    public HubBan Ban(IPAddress address, TimeSpan? duration = null)
    {
        ArgumentNullException.ThrowIfNull(address);
        return Ban(AddressKey.Of(address), peer: null, duration);
    }

    /// <summary>Bans a peer id at all addresses, and closes its session. The client can still reconnect with a new id.</summary>
    /// <param name="peer">The id.</param>
    /// <param name="duration">The length of the ban: positive and less than 400 days. Defaults to <c>bans.duration</c>.</param>
    public HubBan Ban(PeerId peer, TimeSpan? duration = null) => Ban(address: null, peer, duration);

    /// <summary>Lifts the ban of an address, and the bans of ids at that address.</summary>
    /// <returns>Whether any ban was lifted.</returns>
    public bool Unban(IPAddress address)
    {
        ArgumentNullException.ThrowIfNull(address);
        return Unban(new HubSyncMessages.Unbanned(AddressKey.Of(address), Peer: null));
    }

    /// <summary>Lifts the bans of a peer id at all addresses. Bans of whole addresses remain.</summary>
    /// <returns>Whether any ban was lifted.</returns>
    public bool Unban(PeerId peer) => Unban(new HubSyncMessages.Unbanned(Address: null, peer));

    private bool Unban(HubSyncMessages.Unbanned who)
    {
        bool wasBanned = _context.Limiter.Unban(who);
        if (_context.Cluster is not null)
            _hub.Tell(who, ActorRefs.NoSender);      // for the other processes
        return wasBanned;
    }

    private HubBan Ban(string? address, PeerId? peer, TimeSpan? duration)
    {
        if (duration is { } given && (given <= TimeSpan.Zero || given >= Read.LongestTime))
            throw new ArgumentOutOfRangeException(nameof(duration), duration, $"a ban must last more than 0 and less than {Read.LongestTime.TotalDays} days");
        HubBan ban = _context.Limiter.Ban(address, peer, duration, _time.Now);
        _hub.Tell(new HubProtocol.Enforce(ban), ActorRefs.NoSender);
        return ban;
    }
}
