using PeerPigeon.Protocol;
using Akka.Actor;

namespace PeerPigeon.Hub;

/// <summary>The messages of <see cref="SessionActor"/>, from its socket's reader, the hub actor and its network's actor.</summary>
internal static class SessionProtocol
{
    // from the reader
    /// <summary>Messages that arrived together, in their order.</summary>
    public sealed record Received(List<byte[]> Messages);

    public sealed record SocketClosed(string Reason);

    public sealed record TooLarge
    {
        public static readonly TooLarge Instance = new();
    }

    public sealed record TooSlow
    {
        public static readonly TooSlow Instance = new();
    }

    // from the hub
    /// <summary>The session owns its id, and sends <c>connected</c> to the client.</summary>
    public sealed record Accept
    {
        public static readonly Accept Instance = new();
    }

    /// <summary>The id is in use. The session challenges the client to prove that it holds the id's key.</summary>
    public sealed record Challenge(string Nonce);

    public sealed record Entered(NetworkName Network, IActorRef Actor);

    public sealed record EntryRefused(Refusal Reason, string Detail);

    public sealed record KeepAlive
    {
        public static readonly KeepAlive Instance = new();
    }

    public sealed record End(int Code, string Reason);

    // from any actor that sends to the client, and from the session to itself
    public sealed record Overrun
    {
        public static readonly Overrun Instance = new();
    }

    /// <summary>The result of the admission check for the networks of an announcement.</summary>
    public sealed record AdmissionResult(Announcement Announcement, HubVerdict Verdict);

    public sealed record Resume
    {
        public static readonly Resume Instance = new();
    }
}
