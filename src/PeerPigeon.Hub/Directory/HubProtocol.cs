using Akka.Event;

namespace PeerPigeon.Hub;

/// <summary>The messages of <see cref="HubActor"/>: sessions that open, end or change network, and queries. Forwarded signals bypass it.</summary>
internal static class HubProtocol
{
    public sealed record Open(HubSession Session, string? PeerId) : IDeadLetterSuppression;

    public sealed record Ended(HubSession Session, string Reason) : IDeadLetterSuppression;

    /// <summary>The first of two sockets with one id has answered the ping.</summary>
    public sealed record Responded(HubSession Session) : IDeadLetterSuppression;

    /// <summary>The second of two sockets has proved the id's key.</summary>
    public sealed record Proved(HubSession Session) : IDeadLetterSuppression;

    /// <summary>The cluster has granted the id to this session.</summary>
    public sealed record Granted(HubSession Session) : IDeadLetterSuppression;

    /// <summary>A session at another process claims an id that is in use here.</summary>
    public sealed record RemoteClaim(HubSession Session) : IDeadLetterSuppression;

    /// <summary>A session sent an announce that passed the session-level checks.</summary>
    public sealed record Enter(HubSession Session, Announcement Announcement) : IDeadLetterSuppression;

    /// <summary>A session left its network with a goodbye, and keeps its socket open.</summary>
    public sealed record Leave(HubSession Session, ReadOnlyMemory<byte> Goodbye) : IDeadLetterSuppression;

    /// <summary>A session exceeded its rate limit for too long and is being closed.</summary>
    public sealed record Flooded(HubSession Session) : IDeadLetterSuppression;

    /// <summary>Closes the sessions that a new ban covers.</summary>
    public sealed record Enforce(HubBan Ban) : IDeadLetterSuppression;

    public sealed record GetSnapshot : IDeadLetterSuppression
    {
        public static readonly GetSnapshot Instance = new();
    }

    /// <summary>Requests the connected peers.</summary>
    public sealed record GetPeers(int MaxCount) : IDeadLetterSuppression;

    public sealed record Stop : IDeadLetterSuppression
    {
        public static readonly Stop Instance = new();
    }

    public sealed record Stopped : IDeadLetterSuppression
    {
        public static readonly Stopped Instance = new();
    }
}
