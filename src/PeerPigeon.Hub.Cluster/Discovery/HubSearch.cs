using Akka.Actor;

namespace PeerPigeon.Hub.Cluster;

/// <summary>
/// Decides whether this process forms a cluster, joins one, or shuts down in favour of a better one. Each process votes for the lowest address among
/// those in contact with it, once that set has been stable for a while. A cluster forms when a quorum is in contact, none of them is in a cluster,
/// and all vote for the same address. Lookup results play no part, so an incomplete lookup can delay a cluster but cannot cause a second one.
/// </summary>
/// <param name="self">This process.</param>
/// <param name="quorum">The number of processes needed to form a cluster, including this one.</param>
/// <param name="settle">How long the set of processes must be stable.</param>
internal sealed class HubSearch(Address self, int quorum, TimeSpan settle)
{
    /// <summary>How long two clusters must see each other before one shuts down, because membership changes take time to spread.</summary>
    public static readonly TimeSpan Doubt = TimeSpan.FromSeconds(30);

    private readonly Dictionary<Address, Sighting> _others = [];
    private readonly string _name = self.ToString();
    private DateTimeOffset? _settled;

    /// <summary>The number of known processes that are in no cluster, including this one.</summary>
    public int Count => _others.Values.Count(static other => !other.Presence.IsInHub) + 1;

    /// <summary>The other processes that have recently sent their status.</summary>
    public IEnumerable<Address> Heard => _others.Keys;

    /// <summary>How often each process sends its status.</summary>
    public TimeSpan SpeakEvery => settle * 0.2;

    // Shorter than the settle time, so that the elected process notices a change before it could form a cluster.
    private TimeSpan Silence => settle * 0.6;

    public bool IsSeeking(Address other) => _others.TryGetValue(other, out Sighting? sighting) && !sighting.Presence.IsInHub;

    public void Hear(Address other, Presence presence, DateTimeOffset now)
    {
        if (!_others.TryGetValue(other, out Sighting? before) || before.Presence.IsInHub != presence.IsInHub)
            _settled = now + settle;
        _others[other] = new(presence, now, before is { Presence.IsInHub: true } ? before.InHubSince : now);
    }

    /// <summary>The status of this process while it is in no cluster.</summary>
    public Presence Speak(DateTimeOffset now)
    {
        Forget(now);
        return new(IsInHub: false, now >= _settled ? Lowest() : "", Members: 0);
    }

    /// <summary>The next step while this process is in no cluster.</summary>
    public SearchStep Seek(DateTimeOffset now)
    {
        Presence own = Speak(now);
        Presence[] hubs = [.. _others.Values.Select(static other => other.Presence).Where(static other => other.IsInHub)];
        if (hubs.Length > 0)
        {
            string best = hubs.Aggregate(static (best, hub) => hub.Outranks(best) ? hub : best).First;
            return new SearchStep.Join(
                [.. _others.Where(other => other.Value.Presence.IsInHub && other.Value.Presence.First == best).Select(static other => other.Key)]);
        }

        return own.First == _name && Count >= quorum && _others.Values.All(other => other.Presence.First == _name)
            ? SearchStep.Begin.Instance
            : SearchStep.Wait.Instance;
    }

    /// <summary>The next step while this process is in a cluster.</summary>
    /// <param name="own">The status of this process.</param>
    /// <param name="members">The members of its cluster.</param>
    /// <param name="now">The time.</param>
    public SearchStep Watch(Presence own, IReadOnlySet<Address> members, DateTimeOffset now)
    {
        Forget(now);
        return _others.Any(other => other.Value.Presence.IsInHub && !members.Contains(other.Key) && now - other.Value.InHubSince >= Doubt
            && other.Value.Presence.Outranks(own))
            ? SearchStep.GiveWay.Instance
            : SearchStep.Wait.Instance;
    }

    private string Lowest() => _others.Where(static other => !other.Value.Presence.IsInHub).Select(static other => other.Key.ToString()).Append(_name)
        .Min(StringComparer.Ordinal)!;

    private void Forget(DateTimeOffset now)
    {
        _settled ??= now + settle;
        foreach (Address silent in _others.Where(other => now - other.Value.HeardAt > Silence).Select(static other => other.Key).ToArray())
        {
            _others.Remove(silent);
            _settled = now + settle;
        }
    }

    private sealed record Sighting(Presence Presence, DateTimeOffset HeardAt, DateTimeOffset InHubSince);
}
