using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Members;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Messaging.MessagingProtocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>Implements <c>WaitUntilKnownAsync</c>: sends this peer's profile to the selected members, and waits for their acknowledgements.</summary>
internal sealed class ProfileConfirmations(NetworkContext network, ServiceDirectory directory)
{
    // How long the announcement gets to reach the members outside a partial view, which cannot confirm.
    private static readonly TimeSpan AnnouncementTime = TimeSpan.FromSeconds(2);

    private readonly List<Wait> _waiting = [];
    private readonly SortedDictionary<PeerIdentity, MemberQueue> _unlisted = [];        // members that only publish have no profile
    private bool _hasWarnedOfView;

    public void Start(ConfirmProfile call)
    {
        if (network.Profile is not { } profile)
        {
            call.Result.TrySetResult(true);
        }
        else if (_waiting.Count >= network.Context.Settings.PendingRequests)
        {
            call.Fail(OutgoingRequests.TooMany(_waiting.Count));
        }
        else
        {
            _waiting.Add(new Wait(call, profile.Version, network.Now));
            Review();
        }
    }

    public void Review()
    {
        if (_waiting.RemoveAll(TryComplete) == 0 || _waiting.Count > 0)
            return;
        foreach (MemberQueue member in directory.Members)
            member.CancelConfirmation();
        CloseUnlisted();
    }

    public void Stop()
    {
        _waiting.ForEach(waiting => waiting.Call.Fail(OutgoingRequests.LeftNetwork(network.Name)));
        CloseUnlisted();
    }

    private bool TryComplete(Wait waiting)
    {
        (ConfirmProfile call, long version, MonotonicTime startedAt) = waiting;
        bool isComplete = directory.Learn(call.Members, topic: null) == DirectoryState.Complete;
        MemberFact[] selected =
        [
            .. directory.Facts.Where(member => member.Id != network.Self && member.Capabilities.Contains(Capabilities.Messaging)
                && call.Members.Matches(member.Id, member.Profile)),
        ];
        MemberFact[] unconfirmed = [.. selected.Where(member => !IsConfirmed(member, version))];
        // Many members on slow lines take long, so the timeout starts again with each confirmation.
        if (selected.Length - unconfirmed.Length > waiting.Confirmed)
        {
            waiting.Confirmed = selected.Length - unconfirmed.Length;
            waiting.ProgressAt = network.Now;
        }

        bool isOverdue = network.IsDue(waiting.ProgressAt + call.Timeout);
        bool knowsAll = isComplete && (!directory.IsPartial || network.IsDue(startedAt + AnnouncementTime));
        bool isMemberUnknown = call.Members.IsSingle && selected.Length == 0 && isComplete;
        if (unconfirmed.Length == 0 && (call.Members.IsSingle ? selected.Length > 0 : knowsAll))
            Complete(call);
        else if (call.Members.IsSingle && call.Members.Matches(network.Self, network.OwnName, MemberProfile.NoTags))
            call.Result.TrySetResult(true);
        else if (network.IsStranded)
            call.Fail(MeshShutdown.HasEnded());
        else if (isOverdue && unconfirmed.Length > 0)
            call.Fail(Unconfirmed(unconfirmed, call.Timeout));
        else if (isOverdue && !isComplete)
            call.Fail(directory.Errors.ExplainIncomplete(call.Timeout));
        else if (isMemberUnknown && (isOverdue || network.IsDue(directory.GraceUntil(startedAt))))
            call.Fail(directory.Errors.Explain(call.Members, topic: null));
        return call.Result.Task.IsCompleted;
    }

    private void Complete(ConfirmProfile call)
    {
        bool mayWarnOfView = !call.IsInternal && !_hasWarnedOfView;
        if (mayWarnOfView && directory.IsPartial && call.Members.ToSelector(topic: null) == MemberSelector.All)
        {
            _hasWarnedOfView = true;
            MeshLog.SubscriptionsUnconfirmed.To(
                network.Context.Log,
                $"only {directory.Facts.Length} members are listed here; name or tag the publishers, and select them");
        }

        call.Result.TrySetResult(true);
    }

    private static MeshException Unconfirmed(MemberFact[] members, TimeSpan timeout) => new(
        MeshErrors.PeerUnreachable,
        $"{members.Length} of the members did not confirm within {timeout.TotalSeconds:0.#} s: "
        + $"{string.Join(", ", members.Take(16).Select(member => MemberLabel.Of(member.Id, member.Profile?.Name)))}; try again, or select fewer");

    private bool IsConfirmed(MemberFact member, long version)
    {
        if (directory.Find(member.Id) is not { IsPresent: true } queue && !_unlisted.TryGetValue(member.Id, out queue))
        {
            queue = new(network, member.Id.ToLowerCase(), new MemberProfile(Run: 0, Version: 0));
            _unlisted[member.Id] = queue;
        }

        return queue.Confirm(version);
    }

    private void CloseUnlisted()
    {
        foreach (MemberQueue member in _unlisted.Values)
            member.Close("the profile was confirmed");
        _unlisted.Clear();
    }

    private sealed record Wait(ConfirmProfile Call, long Version, MonotonicTime StartedAt)
    {
        public int Confirmed { get; set; }

        public MonotonicTime ProgressAt { get; set; } = StartedAt;
    }
}
