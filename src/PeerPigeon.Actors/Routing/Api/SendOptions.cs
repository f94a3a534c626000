using System.Collections.Immutable;
using Akka.Event;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Options for sending a broadcast or a direct message.</summary>
/// <param name="Carry">
/// Whether a message that is still waiting for a link moves with the peer when it switches networks. The default is false, so that a message meant
/// for one network is never sent in another.
/// </param>
public sealed record SendOptions(bool Carry = false)
{
    /// <summary>How long to collect signed delivery confirmations for a broadcast. If null (the default), none are requested.</summary>
    /// <value>From 0.1 s to 5 minutes. The call completes when this time elapses or the <c>gossip.confirmations</c> limit is reached.</value>
    public TimeSpan? Track { get; init; }

    /// <summary>
    /// Whether a direct message must be encrypted end to end. If false, legacy peers and peers without a key receive it unencrypted.
    /// </summary>
    /// <value>
    /// The default is false. If encryption is not possible, the call fails with <see cref="MeshErrors.NotEncrypted"/>. A broadcast can be encrypted
    /// only for a <see cref="Group"/>.
    /// </value>
    public bool RequireEncryption { get; init; }

    /// <summary>
    /// Whether a peer of a private network may send the message in the global network while it has fallen back there. Non-members receive it
    /// unencrypted. The default is false: the call fails with <see cref="MeshErrors.HomeAway"/>. Open networks do not need this option.
    /// </summary>
    public bool InGlobal { get; init; }

    /// <summary>The network that the caller has seen. The call fails if the message would go to another one.</summary>
    internal NetworkName? Network { get; init; }

    /// <summary>
    /// Whether a legacy neighbour whose key is known gets the message with the encryption of PeerPigeon 1.1.3, which then satisfies
    /// <see cref="RequireEncryption"/>. It protects against passive eavesdropping, but not against an intermediary that substitutes its own key.
    /// The default is false.
    /// </summary>
    public bool AllowLegacyEncryption { get; init; }

    /// <summary>
    /// The PeerPigeon 1.1.3 group to encrypt a broadcast for, with a key added by <see cref="IPeerPigeonMesh.AddGroupKey"/>. If null, every member
    /// can read the broadcast.
    /// </summary>
    public string? Group { get; init; }

    /// <summary>
    /// Whether the message waits for a link, for up to a minute (<c>outbox.age</c>), while the peer has none. The default is true. If false, the call
    /// fails at once with <see cref="MeshErrors.OutboxExpired"/> in an empty network.
    /// </summary>
    public bool WaitForLink { get; init; } = true;

    /// <summary>Whether the call completes without waiting for a slow link.</summary>
    internal bool IsUrgent { get; init; }

    /// <summary>The default options. The message is sent only in the network that was active when it was accepted.</summary>
    public static SendOptions Default { get; } = new();
}

/// <summary>The result of a broadcast that a link has accepted.</summary>
/// <param name="MessageId">The id of the message: 32 lower-case hexadecimal characters.</param>
/// <param name="NetworkName">The network in which the message was sent.</param>
public sealed record SentMessage(string MessageId, NetworkName NetworkName) : IDeadLetterSuppression
{
    /// <summary>The delivery confirmations if <see cref="SendOptions.Track"/> was set; otherwise null.</summary>
    public SentConfirmations? Confirmations { get; init; }
}

/// <summary>
/// The delivery confirmations of a tracked broadcast. More members may have received it: PeerPigeon 1.1.3 peers cannot confirm, confirmations can be
/// lost, and their number is limited.
/// </summary>
/// <param name="After">The time from the broadcast to each confirmation, in ascending order. There is one signed confirmation per member.</param>
/// <param name="IsCapped">Whether the limit on confirmations was reached, so that more members may have confirmed.</param>
public sealed record SentConfirmations(ImmutableArray<TimeSpan> After, bool IsCapped)
{
    /// <summary>The number of members that confirmed.</summary>
    public int Members => After.Length;

    /// <summary>Gets the number of members that confirmed within <paramref name="time"/> of the broadcast.</summary>
    public int By(TimeSpan time) => After.Count(after => after <= time);
}

/// <summary>The result of a direct message that a link has accepted.</summary>
/// <param name="MessageId">The id of the message.</param>
/// <param name="NetworkName">The network in which the message was sent.</param>
/// <param name="Acknowledged">Whether the recipient acknowledged it. Always false for a PeerPigeon 1.1.3 peer, which cannot acknowledge.</param>
public sealed record SentDirectMessage(string MessageId, NetworkName NetworkName, bool Acknowledged) : IDeadLetterSuppression;
