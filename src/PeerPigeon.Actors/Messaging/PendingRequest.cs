using System.Collections.Immutable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>The state of a request that has no outcome yet.</summary>
internal sealed class PendingRequest(OutgoingRequests owner, OutgoingCall call, long id, MonotonicTime startedAt)
{
    public OutgoingRequests Owner => owner;

    public OutgoingCall Call => call;

    public long Id => id;

    public MonotonicTime StartedAt => startedAt;

    public MonotonicTime Deadline => startedAt + call.Options.Timeout;

    /// <summary>Its place in the queue of a member.</summary>
    public LinkedListNode<PendingRequest> Node => field ??= new(this);

    /// <summary>The members to which it was assigned, the current one first.</summary>
    public ImmutableStack<MemberQueue> Tried { get; private set; } = [];

    /// <summary>Those of <see cref="Tried"/> that have no handler for it.</summary>
    public ImmutableStack<MemberQueue> Lacking { get; set; } = [];

    /// <summary>The processes to which it was sent. Two entries of <see cref="Tried" /> can lead to the same one.</summary>
    public ImmutableStack<(PeerId Id, long? Run)> SentTo { get; set; } = [];

    public MemberQueue? Member => Tried.IsEmpty ? null : Tried.Peek();

    public MonotonicTime AssignedAt { get; private set; }

    /// <summary>The version of the current member's profile when it was chosen.</summary>
    public long AssignedVersion { get; private set; }

    /// <summary>The record of the current member's handler, if there was a choice of members.</summary>
    public InstanceHealth? Health => call.To.IsSingle ? null : Member?.Requests.HealthOf(call.Payload.Topic);

    /// <summary>Whether the current member may have accepted it.</summary>
    public bool IsSent { get; set; }

    /// <summary>Set once a member was too busy. That explains a failure better than another member's withdrawn handler.</summary>
    public MeshException? Refusal { get; set; }

    public bool MayFailOver => !IsSent || call.Options.Idempotent;

    public void AssignTo(MemberQueue member, MonotonicTime now)
    {
        Tried = Tried.Push(member);
        AssignedAt = now;
        AssignedVersion = member.Profile.Version;
        IsSent = false;
        Health?.OnChosen(now);
        member.Requests.Add(this);
    }
}
