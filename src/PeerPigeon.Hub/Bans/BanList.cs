using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>The table of active bans. Not thread-safe: the caller must lock.</summary>
/// <param name="capacity">The capacity. When it is reached, the ban that expires first is evicted.</param>
internal sealed class BanList(int capacity)
{
    private readonly Dictionary<(string? Address, PeerId? Peer), HubBan> _bans = [];

    /// <summary>The active bans, latest expiry first.</summary>
    public IReadOnlyList<HubBan> At(DateTimeOffset now) => [.. _bans.Values.Where(ban => ban.Until > now).OrderByDescending(ban => ban.Until)];

    /// <summary>The ban that applies to a client; null if there is none.</summary>
    public HubBan? Find(string? address, PeerId? peer, DateTimeOffset now)
    {
        if (_bans.Count == 0)
            return null;
        return (address is null ? null : FindActive((address, null), now))
            ?? (peer is null ? null : FindActive(Key(null, peer), now) ?? FindActive(Key(address, peer), now));
    }

    /// <summary>Adds a ban, unless the same client already has a longer one.</summary>
    public void Add(HubBan ban, DateTimeOffset now)
    {
        (string? Address, PeerId? Peer) key = Key(ban.Address, ban.PeerId);
        if (FindActive(key, now) is { } present && present.Until >= ban.Until)
            return;
        if (_bans.Count >= capacity && !_bans.ContainsKey(key))
            MakeRoom(now);
        _bans[key] = ban;
    }

    /// <summary>The number of ids that are banned only at this address.</summary>
    public int CountIds(string address, DateTimeOffset now) =>
        _bans.Values.Count(ban => ban.Address == address && ban.PeerId is not null && ban.Until > now);

    /// <summary>Removes the matching bans.</summary>
    /// <returns>The number removed.</returns>
    public int Remove(Func<HubBan, bool> which)
    {
        (string? Address, PeerId? Peer)[] ended = [.. _bans.Where(ban => which(ban.Value)).Select(ban => ban.Key)];
        foreach ((string? Address, PeerId? Peer) key in ended)
            _bans.Remove(key);
        return ended.Length;
    }

    private HubBan? FindActive((string? Address, PeerId? Peer) key, DateTimeOffset now)
    {
        if (!_bans.TryGetValue(key, out HubBan? ban) || ban.Until > now)
            return ban;
        _bans.Remove(key);
        return null;
    }

    private void MakeRoom(DateTimeOffset now)
    {
        if (Remove(ban => ban.Until <= now) == 0 && _bans.Values.MinBy(ban => ban.Until) is { } first)
            _bans.Remove(Key(first.Address, first.PeerId));
    }

    // Ids that differ only in letter case are distinct ids but belong to the same key, so they share a ban.
    private static (string? Address, PeerId? Peer) Key(string? address, PeerId? peer)
    {
        if (peer is not { } id)
            return (address, null);
        Span<byte> bytes = stackalloc byte[PeerId.ByteLength];
        id.CopyTo(bytes);
        return (address, PeerId.FromBytes(bytes));
    }
}
