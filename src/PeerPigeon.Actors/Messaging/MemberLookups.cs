using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Members;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Messaging.MessagingProtocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>Answers lookups from the directory, and delays them while it may be incomplete.</summary>
internal sealed class MemberLookups(NetworkContext network, ServiceDirectory directory)
{
    private readonly List<Waiting> _waiting = [];

    public void Start(Lookup call)
    {
        if (_waiting.Count >= network.Context.Settings.PendingRequests)
        {
            call.Fail(OutgoingRequests.TooMany(_waiting.Count));
            return;
        }

        Waiting lookup = new(call, network.Now, directory.Select(call.To, call.Topic).Length == 0);
        if (!TryAnswer(lookup))
            _waiting.Add(lookup);
    }

    public void Review() => _waiting.RemoveAll(TryAnswer);

    public void FailAll() => _waiting.ForEach(lookup => lookup.Call.Fail(OutgoingRequests.LeftNetwork(network.Name)));

    private bool TryAnswer(Waiting lookup)
    {
        Lookup call = lookup.Call;
        MonotonicTime startedAt = lookup.StartedAt;
        MemberQueue[] found = directory.Select(call.To, call.Topic);
        bool isAmbiguous = directory.IsAmbiguous(call.To);
        DirectoryState state = directory.Learn(call.To, call.Topic);

        // Without a link, a lookup of one member fails at once. A lookup of all members waits, because its result must be complete.
        // Without a server, the roster has to show which members are missing.
        bool usesRoster = call.Topic is not null && directory.Absent.MayWant && !call.To.IsSingle;
        bool isKnown = usesRoster
            ? IsSettledByRoster(call, startedAt)
            : state == DirectoryState.Complete || (state == DirectoryState.Disconnected && call.Topic is null);
        bool hasFoundAddressee = call.To.IsSingle && found.Length > 0;
        bool isFinal = isAmbiguous || hasFoundAddressee || (isKnown && IsPastGrace(lookup));
        PeerId[] absent = call.Topic is null || isAmbiguous ? [] : directory.Absent.Find(call.To, call.Topic);

        // Both calls request members, so neither may be skipped.
        bool isLearningAbsent = LearnAbsent(call, absent);
        bool isLearningUnseen = LearnUnseen(call);
        bool isLearning = isLearningAbsent || isLearningUnseen;
        bool awaitsAbsent = isLearning || (absent.Length > 0 && !network.IsDue(directory.Expected.ReconnectingUntil));
        TimeSpan waited = TimeSpan.FromTicks(Math.Min((network.Now - startedAt).Ticks, call.Timeout.Ticks));
        bool isIncomplete = !isFinal || awaitsAbsent;
        if (isIncomplete && !network.IsStranded && !network.IsDue(startedAt + call.Timeout))
        {
            // Once it is known who is missing, waiting for them must not use up the time of the others.
            bool knowsMissing = usesRoster ? !directory.Absent.HasUnknown : isFinal && !isLearning;
            if (call.IsIncremental && knowsMissing && Array.Exists(found, member => !lookup.Reported.Contains(member.Id)))
            {
                lookup.Call = new(call.To, call.Topic, call.Timeout) { IncludesAbsent = call.IncludesAbsent, IsIncremental = true };
                call.Result.TrySetResult(Report() with { Next = lookup.Call });
            }

            return false;
        }

        if (!isFinal && network.IsStranded)
            call.Fail(MeshShutdown.HasEnded());
        else if (!isFinal && !isKnown && call.Topic is not null)
            call.Fail(directory.Errors.ExplainIncomplete(waited));
        else if (isAmbiguous || (call.Topic is null && found.Length != 1))
            call.Fail(directory.Errors.Explain(call.To, call.Topic));
        else
            call.Result.TrySetResult(Report());
        return true;

        Found Report() => new([.. found.Where(member => lookup.Reported.Add(member.Id)).Select(member => (member.Id, member.Profile.Name))], waited)
        {
            Absent = [.. Explain(call, absent).Concat(FindWithdrawn(call, startedAt)).ExceptBy(lookup.Reported, member => (PeerIdentity)member.Id)],
        };
    }

    private bool IsSettledByRoster(Lookup call, MonotonicTime startedAt) =>
        !directory.Absent.HasUnknown && (network.IsDue(startedAt + call.Timeout) || !directory.Absent.Await(call.To.ToSelector(call.Topic)));

    private bool IsPastGrace(Waiting lookup) => !lookup.WasEmpty || network.IsDue(directory.GraceUntil(lookup.StartedAt));

    /// <summary>A leaf cannot tell an absent member from one without the handler, unless it follows both.</summary>
    /// <returns>Whether the requested members have not arrived yet.</returns>
    private bool LearnAbsent(Lookup call, PeerId[] absent)
    {
        if (absent.Length == 0 || !directory.IsLeaf)
            return false;

        bool reportsAbsent = call.IncludesAbsent || absent.Any(directory.Absent.MayBeRunning);
        return reportsAbsent && directory.Learn(call.To, topic: null) == DirectoryState.Pending;
    }

    /// <summary>A leaf has to follow all members to find out whether those that it has never seen are absent.</summary>
    /// <returns>Whether the requested members have not arrived yet.</returns>
    private bool LearnUnseen(Lookup call)
    {
        if (directory is not { IsLeaf: true, Absent: { HasRoster: true, MayWant: false } })
            return false;
        if (call is not { Topic: not null, To.IsSingle: false } || call.To.ToSelector(topic: null).Role is not null)
            return false;

        bool reportsAbsent = call.IncludesAbsent || directory.Absent.AreAtHub;
        return reportsAbsent && directory.Learn(MemberSelector.All) == DirectoryState.Pending;
    }

    // A member withdraws its handlers some time before it goes offline, and may add them some time after it is back. If it did so before the
    // call, it counts as offline.
    private IEnumerable<AbsentMember> FindWithdrawn(Lookup call, MonotonicTime startedAt)
    {
        if (call.Topic is not { } topic)
            yield break;
        foreach (MemberQueue member in directory.Members.Where(member => member.Withdrawn.Length > 0 && member.Matches(call.To)))
        {
            if (member.WithdrawalOf(topic) is not { } time || directory.Handles(member, topic)
                || !network.Allows(member.Id, Permission.Serve, ServiceNames.SubjectOf(topic)))
                continue;
            string? name = member.Profile.Name;
            if (time > startedAt)
                yield return new(member.Id, name, DirectoryErrors.Withdrawn(MeshErrors.NoHandler, member.Id, name, topic));
            else if (call.IncludesAbsent && member.IsPresent && startedAt - time < network.Context.Settings.BacklogAge)
                yield return new(member.Id, name, DirectoryErrors.Withdrawn(MeshErrors.UnknownPeer, member.Id, name, topic));
        }
    }

    private ImmutableArray<AbsentMember> Explain(Lookup call, PeerId[] absent) =>
    [
        .. absent.Select(member => (Id: member, MayRun: directory.Absent.MayBeRunning(member))).Where(member => member.MayRun || call.IncludesAbsent)
            .Select(member => new AbsentMember(
                member.Id, directory.Absent.NameOf(member.Id),
                directory.Absent.Explain(member.Id, member.MayRun ? MeshErrors.PeerUnreachable : MeshErrors.UnknownPeer))),
    ];

    private sealed class Waiting(Lookup call, MonotonicTime startedAt, bool wasEmpty)
    {
        public Lookup Call { get; set; } = call;

        public MonotonicTime StartedAt => startedAt;

        public bool WasEmpty => wasEmpty;

        public HashSet<PeerIdentity> Reported { get; } = [];
    }
}
