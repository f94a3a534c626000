using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Cluster;

/// <summary>
/// Decides whether this process forms a cluster, joins one, or shuts down in favour of a better one. Each process votes for the lowest address among
/// those in contact with it, once that set has been stable for a while. A cluster forms when a quorum is in contact, none of them is in a cluster,
/// and all vote for the same address. Lookup results play no part, so an incomplete lookup can delay a cluster but cannot cause a second one.
/// </summary>
/// <param name="self">This process.</param>
/// <param name="quorum">The number of processes needed to form a cluster, including this one.</param>
/// <param name="settle">How long the set of processes must be stable.</param>
internal sealed class ClusterFormation(Address self, int quorum, TimeSpan settle)
{
    /// <summary>How long two clusters must see each other before one shuts down, because membership changes take time to spread.</summary>
    public static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(30);

    private readonly Dictionary<Address, KnownProcess> _others = [];
    private readonly string _name = self.ToString();
    private MonotonicTime? _settled;

    /// <summary>The number of known processes that are in no cluster, including this one.</summary>
    public int Count => _others.Values.Count(static other => !other.Status.IsInHub) + 1;

    /// <summary>The other processes that have recently sent their status.</summary>
    public IEnumerable<Address> KnownProcesses => _others.Keys;

    /// <summary>How often each process sends its status.</summary>
    public TimeSpan StatusInterval => settle * 0.2;

    // Shorter than the settle time, so that the elected process notices a change before it could form a cluster.
    private TimeSpan ExpireAfter => settle * 0.6;

    public bool IsSeeking(Address other) => _others.TryGetValue(other, out KnownProcess? known) && !known.Status.IsInHub;

    public void OnStatus(Address other, ProcessStatus status, MonotonicTime now)
    {
        if (!_others.TryGetValue(other, out KnownProcess? before) || before.Status.IsInHub != status.IsInHub)
            _settled = now + settle;
        _others[other] = new(status, now, before is { Status.IsInHub: true } ? before.InHubSince : now);
    }

    /// <summary>The status of this process while it is in no cluster.</summary>
    public ProcessStatus OwnStatus(MonotonicTime now)
    {
        RemoveExpired(now);
        return new(IsInHub: false, now >= _settled ? Lowest() : "", Members: 0);
    }

    /// <summary>The next step while this process is in no cluster.</summary>
    public FormationStep DecideOutside(MonotonicTime now)
    {
        ProcessStatus own = OwnStatus(now);
        ProcessStatus[] hubs = [.. _others.Values.Select(static other => other.Status).Where(static other => other.IsInHub)];
        if (hubs.Length > 0)
        {
            string best = hubs.Aggregate(static (best, hub) => hub.Outranks(best) ? hub : best).First;
            return new FormationStep.Join(
                [.. _others.Where(other => other.Value.Status.IsInHub && other.Value.Status.First == best).Select(static other => other.Key)]);
        }

        return own.First == _name && Count >= quorum && _others.Values.All(other => other.Status.First == _name)
            ? FormationStep.Form.Instance
            : FormationStep.Wait.Instance;
    }

    /// <summary>The next step while this process is in a cluster.</summary>
    /// <param name="members">The members of its cluster.</param>
    public FormationStep DecideInside(ProcessStatus own, IReadOnlySet<Address> members, MonotonicTime now)
    {
        RemoveExpired(now);
        return _others.Any(other => other.Value.Status.IsInHub && !members.Contains(other.Key) && now - other.Value.InHubSince >= GracePeriod
            && other.Value.Status.Outranks(own))
            ? FormationStep.ShutDown.Instance
            : FormationStep.Wait.Instance;
    }

    private string Lowest() => _others.Where(static other => !other.Value.Status.IsInHub).Select(static other => other.Key.ToString()).Append(_name)
        .Min(StringComparer.Ordinal)!;

    private void RemoveExpired(MonotonicTime now)
    {
        _settled ??= now + settle;
        foreach (Address silent in _others.Where(other => now - other.Value.ReceivedAt > ExpireAfter).Select(static other => other.Key).ToArray())
        {
            _others.Remove(silent);
            _settled = now + settle;
        }
    }

    private sealed record KnownProcess(ProcessStatus Status, MonotonicTime ReceivedAt, MonotonicTime InHubSince);
}
