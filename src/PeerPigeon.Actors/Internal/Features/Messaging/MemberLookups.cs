using static PeerPigeon.Actors.MessagingProtocol;

namespace PeerPigeon.Actors;

/// <summary>Answers lookups from the directory, and delays them while it may be incomplete.</summary>
internal sealed class MemberLookups(NetworkContext network, ServiceDirectory directory)
{
    private readonly List<(Lookup Call, TimeSpan StartedAt, bool WasEmpty)> _waiting = [];

    public void Start(Lookup call)
    {
        if (_waiting.Count >= network.Context.Settings.PendingRequests)
        {
            call.Fail(OutgoingRequests.TooMany(_waiting.Count));
            return;
        }

        (Lookup, TimeSpan, bool) lookup = (call, network.Now, directory.Select(call.To, call.Topic).Length == 0);
        if (!TryAnswer(lookup))
            _waiting.Add(lookup);
    }

    public void Review() => _waiting.RemoveAll(TryAnswer);

    public void FailAll() => _waiting.ForEach(lookup => lookup.Call.Fail(OutgoingRequests.LeftNetwork(network.Name)));

    private bool TryAnswer((Lookup Call, TimeSpan StartedAt, bool WasEmpty) lookup)
    {
        (Lookup call, TimeSpan startedAt, bool wasEmpty) = lookup;
        MemberQueue[] found = directory.Select(call.To, call.Topic);
        bool isAmbiguous = directory.IsAmbiguous(call.To);
        DirectoryState state = directory.Learn(call.To, call.Topic);

        // Without a link, a lookup of one member fails at once. One of all members waits, because it must not return a part of them.
        bool isKnown = state == DirectoryState.Complete || (state == DirectoryState.Disconnected && call.Topic is null);
        bool isFinal = isAmbiguous || (call.To.IsSingle && found.Length > 0)
            || (isKnown && (!wasEmpty || network.IsDue(directory.GraceUntil(startedAt))));
        if (!isFinal && !network.IsStranded && !network.IsDue(startedAt + call.Timeout))
            return false;

        TimeSpan waited = TimeSpan.FromTicks(Math.Min((network.Now - startedAt).Ticks, call.Timeout.Ticks));
        if (!isFinal && network.IsStranded)
            call.Fail(MeshShutdown.HasEnded());
        else if (!isFinal && !isKnown && call.Topic is not null)
            call.Fail(directory.Errors.ExplainIncomplete(waited));
        else if (isAmbiguous || (call.Topic is null && found.Length != 1))
            call.Fail(directory.Errors.Explain(call.To, call.Topic));
        else
            call.Result.TrySetResult(new([.. found.Select(member => (member.Id, member.Profile.Name))], waited));
        return true;
    }
}
