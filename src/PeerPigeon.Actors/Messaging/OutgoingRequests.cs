using System.Text;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Members;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>Gives each request of this peer exactly one outcome. It chooses the member, enforces the deadline, and fails over.</summary>
/// <remarks>
/// A request moves to another member only if it was never sent, was refused, or is idempotent. No member gets it twice. The errors here describe a
/// request that did not run; <see cref="OutgoingCall.Fail"/> corrects them for one that may have.
/// </remarks>
internal sealed class OutgoingRequests(NetworkContext network, ServiceDirectory directory)
{
    private readonly Dictionary<OutgoingCall, PendingRequest> _pending = [];
    private long _lastId;

    public static MeshException TooMany(int count) =>
        new(MeshErrors.Busy, $"{count} requests (messaging.pending-requests) are waiting for their replies; await some of them first");

    public static MeshException LeftNetwork(NetworkName network) =>
        new(MeshErrors.NotConnected, $"this peer left '{network}' before the call completed", "try again when it is connected");

    public void Start(OutgoingCall call)
    {
        if (call.Result.Task.IsCompleted)
            return;
        if (_pending.Count >= network.Context.Settings.PendingRequests)
        {
            call.Fail(TooMany(_pending.Count));
            return;
        }

        PendingRequest request = new(this, call, ++_lastId, network.Now);
        _pending[call] = request;
        Review(request);
    }

    public void Cancel(OutgoingCall call)
    {
        if (_pending.Remove(call, out PendingRequest? request))
            request.Member?.Requests.Withdraw(request);
    }

    /// <summary>Checks every request against its deadline and the current members.</summary>
    public void Review()
    {
        foreach (PendingRequest request in _pending.Values.ToArray())
            Review(request);
    }

    public void OnReply(PendingRequest request, SessionMessage.Reply reply)
    {
        MemberQueue member = request.Member!;
        if (reply.Status == ReplyStatus.Ok)
        {
            _pending.Remove(request.Call);
            MonotonicTime now = network.Now;
            request.Health?.OnSuccess(now - request.AssignedAt, now);
            network.Context.Count(MessagingEvent.Answered);
            request.Call.Complete(new MessagingProtocol.Answer(member.Id, member.Profile.Name, reply.Body), now);
            return;
        }

        if (reply.Status is ReplyStatus.NoHandler or ReplyStatus.Busy or ReplyStatus.BadContent or ReplyStatus.Forbidden)
        {
            request.IsSent = false;
            request.Call.OnRefused();
        }

        if (reply.Status is not (ReplyStatus.NoHandler or ReplyStatus.Busy))
            request.Health?.OnFailure(network.Now);
        string handler = $"the handler of '{request.Call.Payload.Topic}' at {member.Label}";
        string detail = Labels.Escape(Encoding.UTF8.GetString(reply.Body.Span), ProtocolLimits.MaxTextLength);
        string? type = reply.ErrorType.Length == 0 ? null : Labels.Escape(reply.ErrorType, 256);
        switch (reply.Status)
        {
            case ReplyStatus.Failed:
                string text = type is null ? $"{handler} failed: {detail}" : $"{handler} threw {type}: {detail}";
                Fail(request, new MeshException(MeshErrors.HandlerFailed, text) { RemoteType = type, RemoteMessage = detail });
                break;
            case ReplyStatus.BadContent:
                Fail(request, new MeshException(MeshErrors.BadContent, $"{handler} refused the request: {detail}"));
                break;
            case ReplyStatus.Forbidden:
                Fail(request, new MeshException(MeshErrors.Forbidden, detail));
                break;
            case ReplyStatus.NoHandler:
                request.Lacking = request.Lacking.Push(member);

                // A member that has withdrawn a handler sends its new profile before this reply.
                request.Call.MatchedOnlySummary = member.Profile.Version == request.AssignedVersion
                    && member.Profile.Handlers.All(one => one.Pattern.EndsWith('>') || !Topics.Matches(one.Pattern, request.Call.Payload.Topic));
                FailOver(request, NoHandler(request));
                break;
            case ReplyStatus.Busy:
                request.Refusal = new(
                    MeshErrors.Busy,
                    $"{handler} has more requests than it can answer in time",
                    "try again later, or raise its MaxConcurrency, or its host's messaging.host-handlers if that is set");
                FailOver(request, request.Refusal);
                break;
            default:
                FailOver(request, Unreachable(request, "its handler was cancelled"));
                break;
        }
    }

    public void OnLineBusy(PendingRequest request) => Fail(request, new MeshException(
        MeshErrors.Busy, $"the connection to {request.Member!.Label} carries fewer requests than are made", "try again later, or send smaller ones"));

    public void FailAll()
    {
        foreach (PendingRequest request in _pending.Values.ToArray())
            Fail(request, LeftNetwork(network.Name));
    }

    private static MeshException NoHandler(PendingRequest request) => request.Refusal ?? new(
        MeshErrors.NoHandler,
        $"{request.Member!.Label} does not handle '{request.Call.Payload.Topic}'",
        "check the topic, or start a handler for it");

    private static MeshException Unreachable(PendingRequest request, string cause) =>
        new(MeshErrors.PeerUnreachable, $"{request.Member!.Label} did not respond: {cause}", "try again later");

    private void Review(PendingRequest request)
    {
        if (request.Member is not { } member)
        {
            ReviewUnassigned(request);
        }
        else if (network.IsDue(request.Deadline))
        {
            request.Health?.OnFailure(network.Now);
            Fail(request, Unreachable(request, $"the timeout of {request.Call.Options.Timeout.TotalSeconds:0.###} s has passed"));
        }
        else if (!member.Requests.Awaits(request))
        {
            FailOver(request, Unreachable(request, "the member has left or restarted"));
        }
        else if (network.IsStranded && member.Id != network.Self)
        {
            Fail(request, MeshShutdown.HasEnded());
        }
        else if (!request.IsSent && !directory.Handles(member, request.Call.Payload.Topic))
        {
            FailOver(request, NoHandler(request));
        }
        else if (!member.IsHealthy && request.MayFailOver && Choose(request) is { IsHealthy: true })
        {
            FailOver(request, Unreachable(request, "its packets are overdue"));
        }
    }

    private void ReviewUnassigned(PendingRequest request)
    {
        OutgoingCall call = request.Call;
        bool isOverdue = network.IsDue(request.Deadline);
        bool isLearning = directory.Learn(call.To, call.Payload.Topic) == DirectoryState.Pending;
        if (!isOverdue && Choose(request) is { } first && MayAsk(first))
            request.AssignTo(first, network.Now);
        else if (network.IsStranded)
            Fail(request, MeshShutdown.HasEnded());
        else if (isOverdue && isLearning && directory.IsLeaf)
            Fail(request, directory.Errors.ExplainIncomplete(call.Options.Timeout));
        else if (isOverdue || directory.IsAmbiguous(call.To))
            Fail(request, directory.Errors.Explain(call.To, call.Payload.Topic));
        else if (!isLearning && network.IsDue(directory.GraceUntil(request.StartedAt)))
            Fail(request, directory.Errors.Explain(call.To, call.Payload.Topic));
    }

    private bool MayAsk(MemberQueue member) => !network.IsStranded || member.Id == network.Self;

    private void FailOver(PendingRequest request, MeshException error)
    {
        if (!request.MayFailOver || Choose(request) is not { } next)
        {
            Fail(request, error);
            return;
        }

        network.Context.Count(MessagingEvent.FailedOver);
        request.Member!.Requests.Withdraw(request);
        request.AssignTo(next, network.Now);
    }

    // Least outstanding requests among the instances that are not outliers, and round robin among equals.
    private MemberQueue? Choose(PendingRequest request)
    {
        string topic = request.Call.Payload.Topic;
        MemberQueue[] candidates = directory.Select(request.Call.To, topic, request.Lacking);
        if (candidates.Length <= 1)
            return candidates is [var only] && (request.Tried.IsEmpty || !request.Tried.Contains(only)) ? only : null;
        MonotonicTime now = network.Now;
        InstanceHealth.Compare(Array.ConvertAll(candidates, member => member.Requests.HealthOf(topic)), now);
        return candidates.Where(member => !request.Tried.Contains(member)).MinBy(member => (
            !member.IsHealthy, member.Requests.HealthOf(topic).IsAvoided(now), member.Requests.Load, member.Requests.LastRequest,
            network.TieBreaker(member.Id)));
    }

    private void Fail(PendingRequest request, MeshException error)
    {
        Cancel(request.Call);
        network.Context.Count(MessagingEvent.Failed);
        request.Call.Fail(error);
    }
}
