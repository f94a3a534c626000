using System.Globalization;
using System.Net;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>
/// Enforces bans and the connection limits per IP address and peer id. It refuses clients before any actor is involved, so that they do not slow down
/// others. Thread-safe.
/// </summary>
internal sealed class ConnectionLimiter(HubSettings settings)
{
    private const int MinSweepSize = 1_024;

    private readonly Lock _lock = new();
    private readonly HubLimits _limits = settings.Limits;
    private readonly BanRules _rules = settings.Bans;
    private readonly BanList _bans = new(settings.Bans.Most);
    private readonly Dictionary<string, AddressState> _addresses = [];
    private readonly Dictionary<(string Address, PeerIdentity Peer), TokenBucket> _ids = [];
    private int _sweepAt = MinSweepSize;

    /// <summary>The number of addresses and ids currently tracked.</summary>
    public int TrackedCount
    {
        get
        {
            lock (_lock)
                return _addresses.Count + _ids.Count;
        }
    }

    /// <summary>Checks a connection attempt, and grants a lease if it is allowed.</summary>
    /// <param name="address">The client's <see cref="AddressKey"/>; null if unknown, in which case no limits apply.</param>
    /// <param name="peer">The client's id; null if it is invalid, which the hub actor reports later.</param>
    /// <param name="now">The time, for rates.</param>
    /// <param name="utcNow">The date, for bans.</param>
    public ConnectResult TryConnect(string? address, PeerId? peer, MonotonicTime now, DateTimeOffset utcNow)
    {
        lock (_lock)
        {
            if (_bans.Find(address, peer, utcNow) is { } ban)
                return Refuse(Refusal.Banned, string.Create(CultureInfo.InvariantCulture, $"banned until {ban.Until:u}"), ban.Until - utcNow);
            if (address is null)
                return new() { Lease = new(this, null) };
            Sweep(now);
            if (!_addresses.TryGetValue(address, out AddressState? caller))
                _addresses.Add(address, caller = new(address, LimitsOf(address)));
            return CheckLimits(caller, peer, now, utcNow);
        }
    }

    /// <summary>A connection has ended.</summary>
    public void Release(AddressState caller)
    {
        lock (_lock)
            caller.Connections--;
    }

    /// <summary>Whether to publish an event for a refusal of this address.</summary>
    public bool ShouldReport(AddressState caller, MonotonicTime now)
    {
        lock (_lock)
            return caller.ShouldReport(now);
    }

    /// <summary>Bans the id of a flooding session, but only at its address, because any client can claim another's id.</summary>
    /// <returns>The new bans.</returns>
    public IReadOnlyList<HubBan> OnFlood(string? address, PeerId peer, DateTimeOffset now)
    {
        if (!_rules.Automatic || address is null)
            return [];
        lock (_lock)
        {
            HubBan id = Add(new(address, peer, now + _rules.Duration), now);
            return _bans.CountIds(address, now) >= _rules.IdsPerAddress && TryBan(address, now) is { } all ? [id, all] : [id];
        }
    }

    /// <summary>Bans an address, an id, or an id at an address.</summary>
    public HubBan Ban(string? address, PeerId? peer, TimeSpan? duration, DateTimeOffset now)
    {
        lock (_lock)
            return Add(new(address, peer, now + (duration ?? _rules.Duration)), now);
    }

    /// <summary>Lifts the matching bans.</summary>
    /// <returns>Whether any ban was lifted.</returns>
    public bool Unban(Func<HubBan, bool> which)
    {
        lock (_lock)
            return _bans.Remove(which) > 0;
    }

    /// <summary>Lifts the bans of an address, or those of an id at all addresses.</summary>
    /// <returns>Whether any ban was lifted.</returns>
    public bool Unban(HubSyncMessages.Unbanned who) => Unban(ban =>
        who.Address is { } address ? ban.Address == address : who.Peer is { } peer && ban.PeerId is { } banned && banned.SameBytes(peer));

    /// <summary>The active bans.</summary>
    public IReadOnlyList<HubBan> BansAt(DateTimeOffset now)
    {
        lock (_lock)
            return _bans.At(now);
    }

    /// <summary>Whether an already admitted client is now banned.</summary>
    public bool IsBanned(string? address, PeerId peer, DateTimeOffset now)
    {
        lock (_lock)
            return _bans.Find(address, peer, now) is not null;
    }

    private ConnectResult CheckLimits(AddressState caller, PeerId? peer, MonotonicTime now, DateTimeOffset utcNow)
    {
        ConnectResult refused;
        if (caller.Connect(now) is var flooding && flooding > TimeSpan.Zero)
        {
            refused = Refuse(Refusal.ConnectsPerAddress, $"your address connects more than {_limits.ConnectsPerAddress} times a second (connects-per-address)");
            if (flooding >= _rules.FloodTime)
                refused = refused with { Ban = TryBan(caller.Address, utcNow) };
        }
        else if (caller.Connections >= caller.Limits.ConnectionsPerAddress)
            refused = Refuse(Refusal.ConnectionsPerAddress, $"your address has {caller.Connections} connections, which is the limit (connections-per-address)");
        else if (peer is { } id && !MayConnect((caller.Address, id), now))
            refused = Refuse(Refusal.ConnectsPerId, $"this id connects more than {_limits.ConnectsPerId} times a second (connects-per-id)");
        else
        {
            caller.Connections++;
            return new() { Lease = new(this, caller) };
        }

        return refused with { ShouldReport = caller.ShouldReport(now) };
    }

    // Keyed by address and id together; otherwise any client could use up the connection budget of another's id.
    private bool MayConnect((string Address, PeerId Peer) id, MonotonicTime now)
    {
        TokenBucket bucket = _ids.TryGetValue(id, out TokenBucket known)
            ? known
            : new(_limits.ConnectsPerId, AddressState.Burst(_limits.ConnectsPerId));
        bool may = bucket.TryTake(now);
        _ids[id] = bucket;
        return may;
    }

    // Never ban loopback automatically: that would lock out every client behind a local proxy or tunnel that sends no forwarded headers.
    private HubBan? TryBan(string address, DateTimeOffset now) =>
        _rules.Automatic && !IsLoopback(address)
            ? Add(new(address, null, now + _rules.Duration), now)
            : null;

    private HubLimits LimitsOf(string address) => _limits.OwnMachine || !IsLoopback(address) ? _limits : _limits.WithoutAddressLimits;

    private static bool IsLoopback(string address) => IPAddress.TryParse(address, out IPAddress? known) && IPAddress.IsLoopback(known);

    private HubBan Add(HubBan ban, DateTimeOffset now)
    {
        _bans.Add(ban, now);
        return ban;
    }

    private static ConnectResult Refuse(Refusal reason, string text, TimeSpan? retryAfter = null) =>
        new(null, reason, $"{text}; try again later", retryAfter ?? TimeSpan.FromSeconds(1), ShouldReport: false, Ban: null);

    // Removes idle entries whenever the tables have doubled since the last sweep.
    private void Sweep(MonotonicTime now)
    {
        if (_addresses.Count + _ids.Count < _sweepAt)
            return;
        foreach (AddressState idle in _addresses.Values.Where(caller => caller.IsIdle(now)).ToArray())
            _addresses.Remove(idle.Address);
        foreach ((string Address, PeerIdentity Peer) id in _ids.Where(id => id.Value.IsFull(now)).Select(id => id.Key).ToArray())
            _ids.Remove(id);
        _sweepAt = Math.Max(MinSweepSize, 2 * (_addresses.Count + _ids.Count));
    }
}
