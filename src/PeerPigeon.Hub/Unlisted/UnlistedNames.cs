using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>
/// The network names that are kept out of listings. A name is unlisted while a session requests it and for some time afterwards, so that a later peer
/// that does not request it cannot reveal the name. "global" is always listed.
/// </summary>
/// <param name="retention">How long a name stays unlisted after its last requester has left.</param>
/// <param name="capacity">The maximum number of names.</param>
internal sealed class UnlistedNames(TimeSpan retention, int capacity)
{
    private readonly Dictionary<NetworkName, Entry> _names = [];
    private readonly SortedSet<(MonotonicTime Until, NetworkName Name)> _expiries = [];

    private sealed class Entry
    {
        public int Requesters;
        public MonotonicTime Until;
    }

    public int Count => _names.Count;

    /// <summary>The names.</summary>
    public IEnumerable<NetworkName> All => _names.Keys;

    /// <summary>The names that a session currently wants unlisted.</summary>
    public IEnumerable<NetworkName> Requested => _names.Where(name => name.Value.Requesters > 0).Select(name => name.Key);

    public bool Contains(NetworkName name) => _names.ContainsKey(name);

    /// <summary>Registers a session's request to unlist a name.</summary>
    /// <returns>False when another name had to be forgotten to make room.</returns>
    public bool Request(NetworkName name, MonotonicTime now)
    {
        if (name.IsGlobal)
            return true;
        Expire(now);
        if (_names.TryGetValue(name, out Entry? known))
        {
            if (known.Requesters++ == 0)
                _expiries.Remove((known.Until, name));
            return true;
        }

        _names.Add(name, new Entry { Requesters = 1 });
        if (_names.Count <= capacity || _expiries.Count == 0)
            return true;
        Forget(_expiries.Min);
        return false;
    }

    /// <summary>Withdraws a session's request.</summary>
    public void Release(NetworkName name, MonotonicTime now)
    {
        if (!_names.TryGetValue(name, out Entry? known) || known.Requesters == 0 || --known.Requesters > 0)
            return;
        known.Until = now + retention;
        _expiries.Add((known.Until, name));
    }

    /// <summary>Removes the names whose retention time has passed.</summary>
    public void Expire(MonotonicTime now)
    {
        while (_expiries.Count > 0 && _expiries.Min.Until <= now)
            Forget(_expiries.Min);
    }

    private void Forget((MonotonicTime Until, NetworkName Name) oldest)
    {
        _expiries.Remove(oldest);
        _names.Remove(oldest.Name);
    }
}
