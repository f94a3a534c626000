using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Networks;

/// <summary>The known peers of one network that could not be reached: which kind of link failed, and why.</summary>
/// <param name="topology">Bounds the entries: one lasts only while its peer is known and not linked.</param>
/// <param name="isManaged">Whether the network has a roster instead of a key file.</param>
internal sealed class FailedHandshakes(NetworkName network, NetworkTopology topology, IActorClock clock, bool isManaged = false)
{
    /// <summary>The maximum number of peers that are reported.</summary>
    private const int MaxReported = 32;

    private static readonly LinkDiagnosis Full = new("it has no room for another link", "raise its limit (--max-peers, MaxPeers)");

    private static readonly LinkDiagnosis NotAdmitted =
        new(RosterSignals.NotAdmitted, "ask an admin for an invitation (--invitation-file, Invitation)");

    // A member that cannot decrypt an offer ignores it, so an outdated key looks the same as a peer that has stopped.
    private static readonly LinkDiagnosis NoAnswerInPrivateNetwork = new(
        $"{LinkDiagnosis.NoAnswer.Cause}, possibly because one of the two peers has an outdated network key",
        $"give both peers the current key file (--network-key-file, NetworkKey), or {LinkDiagnosis.NoAnswer.Remedy}");

    private readonly SortedDictionary<PeerId, Failure> _failures = [];
    private ImmutableArray<UnreachablePeer> _reported = [];

    /// <summary>The kind of link that failed last with a peer; null if none did.</summary>
    public string? FailedKind(PeerId peer) => _failures.GetValueOrDefault(peer)?.Kind;

    public void Add(RemotePeerProtocol.HandshakeFailed failed)
    {
        LinkDiagnosis? refusal = failed.Reason switch { LinkReasons.MaxPeersReached => Full, RosterSignals.NotAdmitted => NotAdmitted, _ => null };
        if ((refusal ?? failed.Diagnosis) is not { } diagnosis)
            return;
        // A peer that has left the hub is gone, not unreachable.
        if (topology.State.Known.GetValueOrDefault(failed.Peer) is { IsAbsent: true })
            return;
        Failure? before = _failures.GetValueOrDefault(failed.Peer);
        // Without an answer, the link kind was never tried.
        string? kind = diagnosis == LinkDiagnosis.NoAnswer ? null : failed.Kind;
        if (diagnosis == LinkDiagnosis.NoAnswer && network.IsPrivate && !isManaged)
            diagnosis = NoAnswerInPrivateNetwork;
        // The first kind that failed explains most; the others are only fallbacks.
        _failures[failed.Peer] = kind is not null && before is { ExplainedKind: { } explained } && explained != kind
            ? before with { Kind = kind, At = clock.Now }
            : new(diagnosis, ExplainedKind: kind, Kind: kind ?? before?.Kind, clock.Now);
    }

    /// <summary>The peers to report, if they differ from the last time.</summary>
    public bool TryTakeChange(out ImmutableArray<UnreachablePeer> peers)
    {
        peers = _reported;
        if (_failures.Count == 0 && _reported.IsEmpty)
            return false;
        foreach (PeerId peer in _failures.Where(IsOutdated).Select(entry => entry.Key).ToArray())
            _failures.Remove(peer);

        // Refusals by full peers are normal. They are reported only when they leave this peer without any link.
        bool isCutOff = !topology.Links.Any() && topology.State.Known.Keys.All(_failures.ContainsKey);
        peers =
        [
            .. _failures
                .Where(entry => isCutOff || entry.Value.Diagnosis != Full)
                .Take(MaxReported)
                .Select(entry => new UnreachablePeer(entry.Key, network, entry.Value.Diagnosis.Cause, entry.Value.Diagnosis.Remedy)),
        ];
        bool hasChanged = !peers.SequenceEqual(_reported);
        _reported = peers;
        return hasChanged;
    }

    private bool IsOutdated(KeyValuePair<PeerId, Failure> entry) =>
        !topology.IsKnown(entry.Key) || topology.IsLinked(entry.Key) || clock.Now - entry.Value.At > topology.Rules.KnownAge;

    /// <param name="Diagnosis">What is reported.</param>
    /// <param name="ExplainedKind">The kind of link that the diagnosis is about; null if it is about none.</param>
    /// <param name="Kind">The kind that failed last.</param>
    /// <param name="At">The time of the last failure.</param>
    private sealed record Failure(LinkDiagnosis Diagnosis, string? ExplainedKind, string? Kind, MonotonicTime At);
}
