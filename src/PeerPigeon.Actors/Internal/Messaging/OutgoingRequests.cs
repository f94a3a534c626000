using System.Collections.Immutable;
using System.Text;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.MessagingProtocol;

namespace PeerPigeon.Actors;

/// <summary>Gives each request of this peer exactly one outcome. It chooses the member, enforces the deadline, and fails over.</summary>
/// <remarks>A request moves to another member only if it was never sent, was refused, or is idempotent. No member gets it twice.</remarks>
internal sealed class OutgoingRequests(NetworkContext network, ServiceDirectory directory)
{
    private readonly Dictionary<Ask, PendingRequest> _pending = new(ReferenceEqualityComparer.Instance);
    private long _lastId;

    public static MeshException TooMany(int count) =>
        new(MeshErrors.Busy, $"{count} requests (messaging.pending-requests) are waiting for their replies; await some of them first");

    public static MeshException LeftNetwork(NetworkName network) =>
        new(MeshErrors.NotConnected, $"this peer left '{network}' before the call completed; try again when it is connected");

    public void Start(Ask call)
    {
        if (call.Result.Task.IsCompleted)
            return;
        if (_pending.Count >= network.Context.Settings.PendingRequests)
            call.Fail(TooMany(_pending.Count));
        else
            Review(_pending[call] = new(this, call, ++_lastId, network.Now));
    }

    public void Cancel(Ask call)
    {
        if (_pending.Remove(call, out PendingRequest? request))
            request.Member?.Withdraw(request);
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
            network.Context.Count(MessagingEvent.Answered);
            request.Call.Result.TrySetResult(new(member.Id, member.Profile.Name, reply.Body));
            return;
        }

        string topic = request.Call.Payload.Topic, handler = $"the handler of '{topic}' at {member.Label}";
        string detail = Labels.Escape(Encoding.UTF8.GetString(reply.Body.Span), ProtocolLimits.MaxTextLength);
        string type = Labels.Escape(reply.ErrorType, 256);
        request.IsSent = reply.Status is not (ReplyStatus.NoHandler or ReplyStatus.Busy);
        switch (reply.Status)
        {
            case ReplyStatus.Failed:
                Fail(request, new(MeshErrors.HandlerFailed, $"{handler} threw {type}: {detail}") { RemoteType = type, RemoteMessage = detail });
                break;
            case ReplyStatus.BadContent:
                Fail(request, new(MeshErrors.BadContent, $"{handler} refused the request: {detail}"));
                break;
            case ReplyStatus.NoHandler:
                FailOver(request, new(MeshErrors.NoHandler, $"{member.Label} does not handle '{topic}'; check the topic, or start a handler for it"));
                break;
            case ReplyStatus.Busy:
                FailOver(request, new(MeshErrors.Busy, $"the queue of {handler} is full; try again later, or raise its MaxConcurrency"));
                break;
            default:
                FailOver(request, OutcomeUnknown(request, "its handler was cancelled"));
                break;
        }
    }

    public void FailAll()
    {
        foreach (PendingRequest request in _pending.Values.ToArray())
            Fail(request, request.IsSent ? OutcomeUnknown(request, "this peer left the network") : request.Uncertainty ?? LeftNetwork(network.Name));
    }

    private static MeshException OutcomeUnknown(PendingRequest request, string cause) => new(
        MeshErrors.OutcomeUnknown,
        $"{request.Member!.Label} did not answer '{request.Call.Payload.Topic}': {cause}; the request may have run, so repeat it only if that is safe");

    private static MeshException Unanswered(PendingRequest request, string cause) => request.IsSent
        ? OutcomeUnknown(request, cause)
        : request.Uncertainty ?? new(MeshErrors.PeerUnreachable, $"the request was not sent to {request.Member!.Label}: {cause}; try again later");

    private void Review(PendingRequest request)
    {
        Ask call = request.Call;
        bool isOverdue = network.IsDue(request.Deadline);
        if (request.Member is not { } member)
        {
            bool isLearning = directory.Learn(call.To, call.Payload.Topic) == DirectoryState.Pending;
            if (!isOverdue && Choose(request) is { } first)
                Assign(request, first);
            else if (isOverdue && isLearning && directory.IsLeaf)
                Fail(request, directory.ExplainIncomplete(call.Options.Timeout));
            else if (isOverdue || directory.IsAmbiguous(call.To) || (!isLearning && network.IsDue(directory.GraceUntil(request.StartedAt))))
                Fail(request, directory.Explain(call.To, call.Payload.Topic));
        }
        else if (isOverdue)
        {
            Fail(request, Unanswered(request, $"the timeout of {call.Options.Timeout.TotalSeconds:0.###} s has passed"));
        }
        else if (!member.Awaits(request))
        {
            FailOver(request, Unanswered(request, "the member has left or restarted"));
        }
        else if (!IsHealthy(member) && request.MayFailOver && Choose(request) is { } other && IsHealthy(other))
        {
            FailOver(request, Unanswered(request, "the member does not respond"));
        }
    }

    private void FailOver(PendingRequest request, MeshException error)
    {
        if (request.IsSent)
            request.Uncertainty = error;
        if (!request.MayFailOver || Choose(request) is not { } next)
        {
            Fail(request, request.Uncertainty ?? error);
            return;
        }

        network.Context.Count(MessagingEvent.FailedOver);
        request.Member!.Withdraw(request);
        Assign(request, next);
    }

    // Least outstanding requests, and round robin among equals.
    private MemberQueue? Choose(PendingRequest request) => directory.Select(request.Call.To, request.Call.Payload.Topic)
        .Where(member => !request.Tried.Contains(member))
        .MinBy(member => (!IsHealthy(member), member.Load, member.LastRequest, member.Id.GetHashCode() ^ network.Self.GetHashCode()));

    private static bool IsHealthy(MemberQueue member) => member is { IsResponsive: true, IsSuspected: false };

    private static void Assign(PendingRequest request, MemberQueue member)
    {
        request.Tried.Add(member);
        request.IsSent = false;
        member.Add(request);
    }

    private void Fail(PendingRequest request, MeshException error)
    {
        Cancel(request.Call);
        network.Context.Count(MessagingEvent.Failed);
        request.Call.Fail(error);
    }
}

/// <summary>The state of a request that has no outcome yet.</summary>
internal sealed class PendingRequest(OutgoingRequests owner, Ask call, long id, TimeSpan startedAt)
{
    public OutgoingRequests Owner => owner;

    public Ask Call => call;

    public long Id => id;

    public TimeSpan StartedAt => startedAt;

    public TimeSpan Deadline => startedAt + call.Options.Timeout;

    /// <summary>Its place in the queue of a member.</summary>
    public LinkedListNode<PendingRequest> Node => field ??= new(this);

    public List<MemberQueue> Tried { get; } = [];

    /// <summary>The processes to which it was sent. Two entries of <see cref="Tried" /> can lead to the same one.</summary>
    public ImmutableStack<(PeerId Id, long? Run)> SentTo { get; set; } = [];

    public MemberQueue? Member => Tried.Count == 0 ? null : Tried[^1];

    /// <summary>Whether the current member may have accepted it.</summary>
    public bool IsSent { get; set; }

    /// <summary>Set if it may have run at an earlier member. A later refusal must then not claim that it did not run.</summary>
    public MeshException? Uncertainty { get; set; }

    public bool MayFailOver => !IsSent || call.Options.Idempotent;
}
