using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>Notices members whose key is used by two processes. Thread-safe.</summary>
/// <remarks>Each process announces a random run. A restart never returns to an earlier one, whereas two copies take turns.</remarks>
internal sealed class CloneDetector
{
    /// <summary>How long a member stays marked after the last evidence. The pauses of two rivals for one id are shorter.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromHours(6);

    private const int RememberedRuns = 4;

    private readonly Lock _gate = new();
    private readonly TwoGenerationDictionary<PeerIdentity, long[]> _runs = new(16_384);
    private readonly Dictionary<PeerIdentity, bool> _marked = [];      // whether there is evidence since the last sweep

    public PeerId[] Members
    {
        get
        {
            lock (_gate)
                return [.. _marked.Keys.Select(member => member.Id)];
        }
    }

    /// <summary>Takes a verified announcement that is newer than the member's last.</summary>
    /// <returns>Whether the member has just been marked.</returns>
    public bool OnAnnounced(PeerId member, long run)
    {
        lock (_gate)
        {
            long[] runs = _runs.TryPromote(member, out long[]? known) ? known : [];
            if (runs is [var latest, ..] && latest == run)
                return false;
            _runs.Set(member, [run, .. runs.Where(earlier => earlier != run).Take(RememberedRuns - 1)]);
            bool isNew = runs.Contains(run) && !_marked.ContainsKey(member);
            if (runs.Contains(run))
                _marked[member] = true;
            return isNew;
        }
    }

    /// <summary>Unmarks the members without evidence since the last call.</summary>
    public void Sweep()
    {
        lock (_gate)
        {
            foreach ((PeerIdentity member, bool hasEvidence) in _marked.ToArray())
            {
                if (hasEvidence)
                    _marked[member] = false;
                else
                    _marked.Remove(member);
            }
        }
    }
}
