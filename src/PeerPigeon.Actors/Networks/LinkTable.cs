using System.Collections.Immutable;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Networks;

/// <summary>An immutable snapshot of one network's open links, and the message in which the <see cref="NetworkActor"/> publishes it.</summary>
/// <param name="Entries">The links, by peer.</param>
/// <param name="LastClosure">Set if the change that produced this snapshot closed a link.</param>
internal sealed record LinkTable(NetworkName Network, ImmutableSortedDictionary<PeerId, LinkEntry> Entries, LinkClosure? LastClosure = null)
        : IDeadLetterSuppression
{
    public static readonly LinkTable Empty = new(NetworkName.Global, ImmutableSortedDictionary<PeerId, LinkEntry>.Empty);

    public int Count => Entries.Count;

    /// <summary>The links whose peers are treated as legacy peers, because their capabilities are unknown.</summary>
    public IEnumerable<LinkEntry> Legacy => Entries.Values.Where(link => link.Capabilities is null);

    public LinkEntry? Find(PeerId peer) => Entries.GetValueOrDefault(peer);

    public bool Contains(PeerId peer) => Entries.ContainsKey(peer);

    public LinkTable Set(LinkEntry link) => new(Network, Entries.SetItem(link.Peer, link));

    public LinkTable Identify(PeerId peer, ImmutableArray<string> capabilities, string? agent = null) =>
        Find(peer) is { } link ? Set(link with { Capabilities = capabilities, Agent = agent }) : this;

    public LinkTable Close(LinkClosure closure) => new(Network, Entries.Remove(closure.Peer), closure);

    /// <summary>The changes since an earlier snapshot, so that a consumer may skip snapshots or restart with an empty one.</summary>
    public IEnumerable<LinkChange> ChangesSince(LinkTable earlier)
    {
        // Only a fault makes a consumer miss the snapshot that has the reason.
        foreach (LinkEntry link in earlier.Entries.Values.Where(link => !Contains(link.Peer)))
            yield return new LinkChange.Closed(link, LastClosure?.Peer == link.Peer ? LastClosure : new(link.Peer, LinkReasons.InternalFault));
        foreach (LinkEntry link in Entries.Values)
        {
            LinkEntry? before = earlier.Find(link.Peer);
            if (before?.Identity != link.Identity)
                yield return new LinkChange.Opened(link);
            if (!ReferenceEquals(before, link) && link.Capabilities is { } capabilities)
                yield return new LinkChange.Identified(link, capabilities);
        }
    }
}

/// <summary>Why a link closed. It is lost if neither side chose to close it. The peer may be gone if the link was lost or the peer left.</summary>
internal sealed record LinkClosure(PeerId Peer, string Reason, bool IsLost = false, bool MayBeGone = false)
{
    /// <summary>The number of overlay links that the peer last reported, and so of members that notice if it fails.</summary>
    public int RemoteLinks { get; init; }
}

/// <summary>One difference between two snapshots. <see cref="Opened"/> replaces any earlier link to the same peer.</summary>
internal abstract record LinkChange(LinkEntry Entry)
{
    public sealed record Opened(LinkEntry Entry) : LinkChange(Entry);

    public sealed record Identified(LinkEntry Entry, ImmutableArray<string> Capabilities) : LinkChange(Entry);

    public sealed record Closed(LinkEntry Entry, LinkClosure Closure) : LinkChange(Entry);
}
