using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.MembersProtocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>The home network, links and members that were reported to the durable actor. This object outlives its restarts.</summary>
/// <param name="home">The first home network.</param>
internal sealed class QueueMemory(NetworkName home)
{
    public NetworkName Home { get; private set; } = home;

    /// <summary>The latest member list with its completeness; null before the first.</summary>
    public MembersChanged? Directory { get; set; }

    public ImmutableArray<MemberFact> Members => Directory?.Members ?? [];

    public LinkTable Links { get; set; } = LinkTable.Empty;

    /// <summary>The links to members that are not neighbours.</summary>
    public ImmutableDictionary<PeerIdentity, LinkEntry> OnDemandLinks { get; set; } = [];

    public void MoveTo(NetworkName network)
    {
        Home = network;
        OnDemandLinks = [];
        Directory = null;
        Links = LinkTable.Empty;
    }
}
