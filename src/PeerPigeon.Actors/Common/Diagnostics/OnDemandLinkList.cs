using System.Collections.Immutable;

namespace PeerPigeon.Actors.Common;

/// <summary>The open on-demand links of a mesh, for its status. Each link's actor adds and removes its own, and any thread may read them.</summary>
internal sealed class OnDemandLinkList
{
    private ImmutableList<LinkEntry> _links = [];

    public ImmutableList<LinkEntry> Open => Volatile.Read(ref _links);

    public void Add(LinkEntry link) => ImmutableInterlocked.Update(ref _links, static (links, one) => links.Add(one), link);

    public void Remove(LinkEntry link) =>
        ImmutableInterlocked.Update(ref _links, static (links, one) => links.Remove(one, ReferenceEqualityComparer.Instance), link);
}
