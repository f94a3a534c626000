using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Members;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>The messages that the <see cref="MembersActor"/> receives and sends.</summary>
internal static partial class MembersProtocol
{
    /// <summary>Sends the member list to <paramref name="Listener"/> now and after every change.</summary>
    public sealed record Subscribe(IActorRef Listener) : IDeadLetterSuppression;

    /// <summary>A membership digest or a batch of announcements from a neighbour.</summary>
    public sealed record Told(PeerId Peer, LinkControl Control) : IDeadLetterSuppression;

    /// <summary>The leader of our component changed, so the component may have merged with another.</summary>
    public sealed record MayHaveMerged : IDeadLetterSuppression
    {
        /// <summary>The new leader.</summary>
        internal PeerId Leader { get; init; }
    }

    /// <summary>Reports a member that does not respond. It becomes suspected, and refutes that if it is alive.</summary>
    public sealed record Doubt(PeerId Peer) : IDeadLetterSuppression;

    /// <summary>This peer needs these members, which a leaf or a partial view may lack.</summary>
    internal sealed record Need(MemberSelector Selector) : NetworkRouterProtocol.ICommand;

    /// <summary>The hub reports that a peer's session has ended.</summary>
    internal sealed record LeftHub(PeerId Peer) : IDeadLetterSuppression;

    /// <summary>The hub has introduced a peer, which therefore has a session.</summary>
    internal sealed record AtHub(PeerId Peer) : IDeadLetterSuppression;

    /// <summary>What the hub knows of the network.</summary>
    /// <param name="Members">See <see cref="DirectoryProgress.Expected"/>.</param>
    /// <param name="Counts">Its latest counts, with the members that are in fallback; null if it has sent none.</param>
    internal sealed record Expect(int? Members, NetworkCountsData? Counts = null) : IDeadLetterSuppression
    {
        /// <summary>Whether the hub knows so few peers in the network that their first announcements need no batching.</summary>
        public bool IsSmall { get; init; }
    }

    /// <summary>Announces that this peer is leaving; answered with <see cref="Departed"/>.</summary>
    public sealed record Depart : IDeadLetterSuppression
    {
        /// <inheritdoc cref="MemberNotice.Gone.IsFallback" />
        internal bool IsFallback { get; init; }
    }

    /// <summary>Reply to <see cref="Depart"/>: the leave notice, if any, has been sent to the router.</summary>
    public sealed record Departed : IDeadLetterSuppression;

    /// <summary>Cancels <see cref="Depart"/>: the network resumed before its links were closed.</summary>
    internal sealed record Resume : IDeadLetterSuppression;

    /// <summary>Asks the network actor to probe whether this neighbour still responds.</summary>
    public sealed record ProbeWanted(PeerId Peer) : IDeadLetterSuppression;

    /// <summary>The known members, excluding this peer: the nearest on each side of the ring, and a random sample.</summary>
    /// <param name="Members">The members, ordered by ring position.</param>
    /// <param name="Estimate">The size of the network, including this peer: exact if all members are known, otherwise estimated from the ring's
    /// density.</param>
    public sealed record MembersChanged(ImmutableArray<MemberFact> Members, int Estimate) : IDeadLetterSuppression
    {
        /// <summary>The members of an earlier release, which are refused and not among the others.</summary>
        internal ImmutableArray<MemberFact> Outdated { get; init; } = [];

        /// <summary>The network.</summary>
        public NetworkName Network { get; init; }

        /// <summary>
        /// Members of the previous notification that left or are presumed gone. Excludes those that were only evicted from the view.
        /// </summary>
        public ImmutableArray<PeerId> Gone { get; init; } = [];

        /// <summary>Those of <see cref="Gone"/> that announced their departure, as opposed to failing or falling back.</summary>
        internal ImmutableArray<PeerId> Stopped { get; init; } = [];

        /// <inheritdoc cref="MemberList.Directory" />
        internal DirectoryState Directory { get; init; } = DirectoryState.Complete;

        /// <inheritdoc cref="MemberList.Coverage" />
        internal MemberInterests? Coverage { get; init; }

        /// <summary>Whether members without a profile may be missing because the view is full.</summary>
        internal bool IsPartial { get; init; }

        /// <summary>Whether the hub counts members that a list with room for all of them lacks.</summary>
        internal bool HasUnlisted { get; init; }

        /// <summary>The clock of the times in <see cref="Members"/>.</summary>
        internal IMeshClock? Clock { get; init; }
    }
}
