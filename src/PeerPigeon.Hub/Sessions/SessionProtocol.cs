using Akka.Actor;
using Akka.Event;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>The messages of <see cref="SessionActor"/>, from its socket's reader, the hub actor and its network's actor.</summary>
internal static class SessionProtocol
{
    // from the reader
    /// <summary>Messages that arrived together, in their order.</summary>
    public sealed record Received(List<byte[]> Messages) : IDeadLetterSuppression;

    public sealed record SocketClosed(string Reason) : IDeadLetterSuppression;

    public sealed record TooLarge : IDeadLetterSuppression
    {
        public static readonly TooLarge Instance = new();
    }

    public sealed record TooSlow : IDeadLetterSuppression
    {
        public static readonly TooSlow Instance = new();
    }

    // from the hub
    /// <summary>The session owns its id, and sends <c>connected</c> to the client.</summary>
    public sealed record Accept : IDeadLetterSuppression
    {
        public static readonly Accept Instance = new();
    }

    /// <summary>The id is in use. The session challenges the client to prove that it holds the id's key.</summary>
    public sealed record Challenge(string Nonce) : IDeadLetterSuppression;

    public sealed record Entered(NetworkName Network, IActorRef Actor) : IDeadLetterSuppression;

    public sealed record EntryRefused(Refusal Reason, string Detail) : IDeadLetterSuppression;

    public sealed record KeepAlive : IDeadLetterSuppression
    {
        public static readonly KeepAlive Instance = new();
    }

    public sealed record End(int Code, string Reason) : IDeadLetterSuppression;

    // from any actor that sends to the client, and from the session to itself
    public sealed record Overrun : IDeadLetterSuppression
    {
        public static readonly Overrun Instance = new();
    }

    /// <summary>The result of the admission check for the networks of an announcement.</summary>
    public sealed record AdmissionResult(Announcement Announcement, HubVerdict Verdict) : IDeadLetterSuppression;

    public sealed record Resume : IDeadLetterSuppression
    {
        public static readonly Resume Instance = new();
    }
}
