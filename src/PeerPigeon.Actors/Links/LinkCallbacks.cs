using Akka.Actor;
using Akka.Event;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Links;

/// <summary>Converts the callbacks of a link and its handshake into actor messages, tagged with the handshake's attempt number.</summary>
/// <remarks>A link briefly outlives its actor, so late messages are not logged as dead letters.</remarks>
internal sealed class LinkCallbacks(IActorRef owner, int attempt) : ILinkAttemptObserver, ILinkReceiver
{
    public void OnEmit(SignalKind kind, RawJson data) => owner.Tell(new Emitted(attempt, kind, data), ActorRefs.NoSender);

    public void OnOpened(ILink link) => owner.Tell(new Opened(attempt, link), ActorRefs.NoSender);

    public void OnFailed(string reason) => owner.Tell(new Failed(attempt, reason), ActorRefs.NoSender);

    public void OnFrame(InboundFrame frame) => owner.Tell(new Arrived(attempt, frame), ActorRefs.NoSender);

    public void OnClosed(string reason) => owner.Tell(new Closed(attempt, reason), ActorRefs.NoSender);

    public sealed record Emitted(int Attempt, SignalKind Kind, RawJson Data) : IDeadLetterSuppression;

    public sealed record Opened(int Attempt, ILink Link) : IDeadLetterSuppression;

    public sealed record Failed(int Attempt, string Reason) : IDeadLetterSuppression;

    public sealed record Arrived(int Attempt, InboundFrame Frame) : IDeadLetterSuppression;

    public sealed record Closed(int Attempt, string Reason) : IDeadLetterSuppression;
}
