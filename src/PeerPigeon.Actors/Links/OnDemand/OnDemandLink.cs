using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Links;

/// <summary>The purpose of an on-demand link. It has at most one link for each use and member. Sessions travel on any of them.</summary>
internal enum LinkUse
{
    Sessions,
    OutgoingStreams,
    IncomingStreams,
}

/// <summary>The state of one on-demand link, from its first signal until it closes. Its times are monotonic.</summary>
internal sealed class OnDemandLink(MemberFact member, LinkUse use, IActorRef actor)
{
    /// <summary>The latest facts about the other end.</summary>
    public MemberFact Member { get; set; } = member;

    public LinkUse Use => use;

    public IActorRef Actor => actor;

    /// <summary>Whether this peer opened it.</summary>
    public bool IsOutgoing { get; set; }

    /// <summary>Null until it is open.</summary>
    public LinkEntry? Entry { get; set; }

    public bool IsOpen => Entry is not null;

    public int Attempts { get; set; }

    public bool SignalsThroughMesh { get; set; }

    public MonotonicTime OpenedAt { get; set; } = MonotonicTime.Start;

    public MonotonicTime UsedAt { get; set; } = MonotonicTime.Start;

    /// <summary>When a frame of an incoming transfer last arrived on it.</summary>
    public MonotonicTime? ReceivedAt { get; set; }

    /// <summary>Streams that wait for it to open.</summary>
    public List<WaitingStream> Waiting { get; } = [];

    /// <summary>Outgoing streams on it.</summary>
    public int Streams { get; set; }
}
