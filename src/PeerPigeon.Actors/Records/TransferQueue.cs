using System.Collections.Immutable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Records;

/// <summary>
/// Queues the records to offer to each member. Members are served round-robin, so a large backlog or an unresponsive member does not delay the
/// others.
/// </summary>
internal sealed class TransferQueue
{
    private readonly SortedDictionary<PeerId, List<RecordVersion>> _waiting = [];
    private PeerId? _last;

    public bool IsEmpty => _waiting.Count == 0;

    /// <summary>Queues records for a member, replacing earlier entries for the same keys.</summary>
    public void Add(PeerId peer, ImmutableArray<RecordVersion> versions)
    {
        if (!_waiting.TryGetValue(peer, out List<RecordVersion>? waiting))
        {
            waiting = [];
            _waiting[peer] = waiting;
        }

        SortedSet<string> keys = new(versions.Select(version => version.Key), StringComparer.Ordinal);
        waiting.RemoveAll(version => keys.Contains(version.Key));
        waiting.AddRange(versions);
    }

    /// <summary>Dequeues a batch for the next member.</summary>
    /// <param name="maxCount">The maximum number of records.</param>
    public (PeerId Peer, ImmutableArray<RecordVersion> Versions) Take(int maxCount)
    {
        (PeerId peer, List<RecordVersion> waiting) = Next();
        _last = peer;
        ImmutableArray<RecordVersion> taken = [.. waiting.Take(maxCount)];
        waiting.RemoveRange(0, taken.Length);
        if (waiting.Count == 0)
            _waiting.Remove(peer);
        return (peer, taken);
    }

    private KeyValuePair<PeerId, List<RecordVersion>> Next()
    {
        foreach (KeyValuePair<PeerId, List<RecordVersion>> transfer in _waiting)
        {
            if (_last is { } last && transfer.Key > last)
                return transfer;
        }

        return _waiting.First();
    }
}
