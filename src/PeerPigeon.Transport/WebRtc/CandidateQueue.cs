using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>
/// Buffers remote ICE candidates until the remote description is known, then forwards them. Drops candidates of other descriptions.
/// </summary>
internal sealed class CandidateQueue(int capacity, WebRtcLinkCounters counters)
{
    private readonly Lock _gate = new();
    private readonly List<IceCandidateData> _waiting = [];
    private SdpIdentity _remote;
    private IRtcConnection? _connection;

    /// <summary>Whether the description is known.</summary>
    public bool IsOpen => Volatile.Read(ref _connection) is not null;

    /// <summary>Takes the data of a signal; a malformed one is ignored.</summary>
    public void Add(RawJson data)
    {
        if (!IceCandidateData.TryRead(data, out IceCandidateData? candidate, out _))
            return;
        // An empty candidate is the end-of-candidates indication, which is not needed.
        if (candidate is { Candidate.Length: 0, Candidates.IsEmpty: true })
            return;
        lock (_gate)
        {
            if (_connection is not null)
                Forward(candidate, _connection);
            else if (_waiting.Count < capacity)
                _waiting.Add(candidate);
            else
                counters.Refuse(WebRtcRefusal.TooManyCandidates);
        }
    }

    public void Open(SdpIdentity remote, IRtcConnection connection)
    {
        lock (_gate)
        {
            _remote = remote;
            Volatile.Write(ref _connection, connection);
            foreach (IceCandidateData candidate in _waiting)
                Forward(candidate, connection);
            _waiting.Clear();
        }
    }

    private void Forward(IceCandidateData candidate, IRtcConnection connection)
    {
        string? ufrag = candidate.UsernameFragment ?? SdpIdentity.UfragOf(candidate.Candidate);
        if (!_remote.Owns(ufrag))
            counters.Refuse(WebRtcRefusal.StaleCandidate);
        else if (candidate.Candidate.Length > 0)
            connection.AddCandidate(candidate.Candidate, ufrag);
        else
            (connection as RtcStackConnection)?.ReplaceCandidates(candidate.Candidates);
    }
}
