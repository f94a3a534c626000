using System.Collections.Immutable;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Mesh;

/// <summary>Logs each outdated peer of the home network once, and describes them while they are listed or ask for links.</summary>
internal sealed class OutdatedReports(MeshContext mesh, ILoggingAdapter log, IActorClock clock, Action onChanged)
{
    private static readonly TimeSpan AttemptLifetime = TimeSpan.FromMinutes(10);

    private readonly TwoGenerationDictionary<PeerIdentity, bool> _logged = new(1024);
    private volatile Report[] _listed = [];
    private volatile Report? _attempted;

    /// <summary>The problem's detail; null if there is none. Any thread may read it.</summary>
    public string? Detail => StillOutdated() switch
    {
        [] => null,
        [var only] => only.Text,
        [var first, .. var others] => $"{first.Text}, as are {others.Length} more",
    };

    public void OnListed(ImmutableArray<MemberFact> members) =>
        _listed = [.. members.Select(member => Log(member.Id, member.Profile?.Name, member.Agent))];

    public void OnAttempt(PeerId peer, string? agent)
    {
        _attempted = Log(peer, name: null, agent);
        clock.Once(this, AttemptLifetime, () =>
        {
            _attempted = null;
            onChanged();
        });
    }

    private Report[] StillOutdated() =>
        [.. _listed.Append(_attempted).OfType<Report>().Where(report => mesh.Outdated.Contains(report.Peer)).DistinctBy(report => report.Peer)];

    private Report Log(PeerId peer, string? name, string? agent)
    {
        Report report = new(peer, OutdatedPeers.Describe(MemberLabel.Of(peer, name), agent));
        if (!_logged.TryGetValue(peer, out _))
            MeshLog.VersionOutdated.To(log, report.Text);
        _logged.Set(peer, true);
        return report;
    }

    private sealed record Report(PeerId Peer, string Text);
}
