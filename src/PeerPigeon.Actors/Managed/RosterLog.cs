using System.Collections.Immutable;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;

namespace PeerPigeon.Actors.Managed;

/// <summary>Logs the changes of the roster and of this peer's admission, and counts and logs denials.</summary>
internal sealed class RosterLog(MeshContext mesh, ManagedNetwork network, IActorClock clock, ILoggingAdapter log)
{
    private const int MaxLines = 16;

    private readonly Lock _gate = new();
    private readonly RateLimit _denials = new(perSecond: 0.1, burst: 10);
    private Roster _roster = network.Roster;
    private MeshRoster.Admission? _admission;
    private ImmutableArray<string> _problems = [];
    private string? _fault;
    private int _suppressed;

    /// <summary>May be called from any thread.</summary>
    public void OnDenied(string reason)
    {
        mesh.Counters.Drop(DropReason.Forbidden);
        lock (_gate)
        {
            if (!_denials.TryTake(clock.Now))
            {
                _suppressed++;
                return;
            }

            MeshLog.AccessDenied.To(log, _suppressed > 0 ? $"{reason} ({_suppressed} earlier denials were not logged)" : reason);
            _suppressed = 0;
        }
    }

    public void OnChanged()
    {
        MeshRoster.Admission admission = network.Admission.State;
        if (admission != _admission && admission is MeshRoster.Admission.Refused or MeshRoster.Admission.Removed)
            MeshLog.NotAdmitted.To(log, network.Admission.Reason?.ToString());
        if (network.Fault is { } fault && _fault is null)
            OnNotSaved(fault);
        Roster before = _roster;
        _roster = network.Roster;
        _admission = admission;
        _fault = network.Fault;
        if (before == _roster)
            return;

        // A newcomer receives the whole history at once.
        int first = before.IsMember(network.Self) ? Math.Max(before.Revision, _roster.Revision - MaxLines) : _roster.Revision;
        foreach (MeshRoster.Statement added in network.Read(journal => RosterReports.History(journal.Graph, _roster, first)))
            MeshLog.RosterChanged.To(log, added.Id, added.IsVoid ? $"{added.Description} (void)" : added.Description);
        WarnOfConflicts(before);
    }

    public void OnNotSaved(string fault) => MeshLog.RosterNotSaved.To(log, fault);

    public void WarnOfProblems()
    {
        ImmutableArray<string> before = _problems;
        _problems = RosterProblems.Of(network);
        foreach (string problem in _problems.Except(before, StringComparer.Ordinal))
            MeshLog.RosterProblem.To(log, problem);
    }

    private void WarnOfConflicts(Roster before)
    {
        foreach (RosterEntry member in _roster.Members.Where(one => HasConflict(one) && !HasConflict(before.Find(one.Id))).Take(MaxLines))
        {
            MeshLog.RosterConflict.To(log, MemberLabel.Of(member.Id, member.Name), member.IsContested
                ? "its invitation was also used by another peer or withdrawn, so it has no roles; remove it, or set its roles"
                : "another member has its name, so {name} grants nothing; remove one of them");
        }

        static bool HasConflict(RosterEntry? member) => member is { SharesName: true } or { IsContested: true };
    }
}
