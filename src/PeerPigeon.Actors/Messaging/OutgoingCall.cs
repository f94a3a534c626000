using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>
/// A request to one member. Only this class knows whether the request may have run, and the code of every failure follows from that.
/// </summary>
/// <remarks>The messaging actor sends it, while the mesh may fail it from any thread. Once it has an outcome, it is never sent.</remarks>
internal sealed class OutgoingCall(To to, TopicPayload payload, CallOptions options) : MessagingProtocol.NetworkCall<MessagingProtocol.Answer>
{
    private readonly Lock _gate = new();
    private int _copies;        // that were sent, and not refused

    public To To => to;

    public TopicPayload Payload => payload;

    public CallOptions Options => options;

    /// <summary>The caller's queue, if the caller resumes on the thread pool. Any other scheduler could keep it waiting indefinitely.</summary>
    public CommandQueue? Commands { get; init; }

    /// <summary>Whether the member never had a handler for it, and was chosen only because its profile merges patterns into wider ones.</summary>
    public bool MatchedOnlySummary { get; set; }

    public void Complete(MessagingProtocol.Answer answer, MonotonicTime now)
    {
        Commands?.OnScheduled(now);
        if (!Result.TrySetResult(answer))
            Commands?.OnStarted(now);
    }

    /// <summary>Records that a copy is about to be sent.</summary>
    /// <returns>False if the caller already has its outcome.</returns>
    public bool TrySend()
    {
        lock (_gate)
        {
            _copies++;
            return !Result.Task.IsCompleted;
        }
    }

    /// <summary>A member has replied that it did not run its copy.</summary>
    public void OnRefused()
    {
        lock (_gate)
            _copies--;
    }

    /// <summary>Fails the call. A code that means "did not run" is replaced if a copy may have run.</summary>
    public override void Fail(MeshException error)
    {
        lock (_gate)
        {
            base.Fail(_copies == 0 || error.Code == MeshErrors.HandlerFailed ? error : new(
                MeshErrors.OutcomeUnknown,
                $"'{payload.Topic}' got no answer: {error.Diagnosis.Detail}; the request may have run, so repeat it only if that is safe"));
        }
    }
}
