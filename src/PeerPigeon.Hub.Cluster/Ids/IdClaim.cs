using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Cluster;

/// <summary>The state of a pending claim by a session that is waiting for its id, or has to defend it.</summary>
internal sealed class IdClaim(HubSession session, MonotonicTime askAt, MonotonicTime due)
{
    public HubSession Session { get; } = session;

    /// <summary>When to ask the other processes if the registry has not replied; null if they were asked or need not be.</summary>
    public MonotonicTime? AskAt { get; set; } = askAt;

    /// <summary>When the session gets the id if no process has objected.</summary>
    public MonotonicTime Due { get; set; } = due;

    /// <summary>How many other processes were asked.</summary>
    public int Asked { get; set; }

    /// <summary>The actor paths of the processes that replied that they do not hold the id.</summary>
    public HashSet<string> NonHolders { get; } = [];

    /// <summary>The process that holds the id; null until it has sent a challenge.</summary>
    public IActorRef? Holder { get; set; }
}
