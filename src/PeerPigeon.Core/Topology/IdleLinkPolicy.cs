using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>
/// The strategy for idle links, consulted when links are admitted, sought and shed. By default, links need not forward gossip to stay open.
/// </summary>
/// <remarks>docs/internals/decisions/0014-links-have-to-bear.md says why. <see cref="IdleLinkDefence"/> has the rules.</remarks>
internal abstract class IdleLinkPolicy
{
    private static readonly IdleLinkPolicy Off = new NoDefence();

    public abstract bool IsOn { get; }

    public static IdleLinkPolicy For(TopologyRules rules) => rules.RequiresRelaying ? new IdleLinkDefence(rules) : Off;

    /// <summary>Links that relay.</summary>
    public abstract int RelayingLinks(TopologyState state, MonotonicTime now);

    /// <summary>The number of idle links, which forward nothing while others do.</summary>
    public abstract int IdleLinks(TopologyState state, MonotonicTime now);

    /// <summary>The idle link to close first; null if none may be closed now.</summary>
    public abstract PeerId? WorstIdleLink(TopologyState state, MonotonicTime now);

    /// <summary>Removes an idle link, and bans its peer for a while.</summary>
    public abstract TopologyState GiveUp(TopologyState state, PeerId idle, MonotonicTime now);

    /// <summary>Whether to refuse an offer because too many incoming links have not forwarded anything yet.</summary>
    public abstract bool RefusesUnproven(TopologyState state, bool isUnsolicited, MonotonicTime now);

    /// <summary>Whether a link is preferred to a link to a nearer peer.</summary>
    public abstract bool IsNeeded(TopologyState state, OpenLink link, bool forNative, MonotonicTime now);

    /// <summary>Whether a link has time left to show that it relays.</summary>
    public abstract bool IsOnTrial(OpenLink link, MonotonicTime now);

    /// <summary>Offers a link to another peer while too few links forward gossip.</summary>
    public abstract TopologyState SeekRelay(TopologyState state, Random random, MonotonicTime now, ImmutableArray<TopologyEffect>.Builder effects);

    /// <summary>The default policy, which treats every link as forwarding.</summary>
    private sealed class NoDefence : IdleLinkPolicy
    {
        public override bool IsOn => false;

        public override int RelayingLinks(TopologyState state, MonotonicTime now) => state.Links.Count;

        public override int IdleLinks(TopologyState state, MonotonicTime now) => 0;

        public override PeerId? WorstIdleLink(TopologyState state, MonotonicTime now) => null;

        public override TopologyState GiveUp(TopologyState state, PeerId idle, MonotonicTime now) => state;

        public override bool RefusesUnproven(TopologyState state, bool isUnsolicited, MonotonicTime now) => false;

        public override bool IsNeeded(TopologyState state, OpenLink link, bool forNative, MonotonicTime now) => false;

        public override bool IsOnTrial(OpenLink link, MonotonicTime now) => false;

        public override TopologyState SeekRelay(
            TopologyState state, Random random, MonotonicTime now, ImmutableArray<TopologyEffect>.Builder effects) => state;
    }
}
