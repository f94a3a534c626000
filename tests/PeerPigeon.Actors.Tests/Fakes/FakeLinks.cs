using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests;

/// <summary>Publishes the links of a network to the actor under test, as the network actor does.</summary>
internal sealed class FakeLinks(Action<LinkTable> publish)
{
    public LinkTable Table { get; private set; } = LinkTable.Empty;

    /// <summary>Opens a link whose peer counts as a legacy peer until it is identified.</summary>
    public void Open(PeerId peer, IActorRef link, bool isSealed = false) => Publish(Table.Set(new LinkEntry(peer, link) { IsSealed = isSealed }));

    public void OpenNative(PeerId peer, IActorRef link, params ImmutableArray<string> capabilities) =>
        Publish(Table.Set(new LinkEntry(peer, link) { Capabilities = [Capabilities.Level, .. capabilities] }));

    public void Identify(PeerId peer, params ImmutableArray<string> capabilities) =>
        Publish(Table.Identify(peer, [Capabilities.Level, .. capabilities]));

    public void Close(PeerId peer, bool isLost = false) => Publish(Table.Close(new LinkClosure(peer, "", isLost, MayBeGone: isLost)));

    private void Publish(LinkTable table)
    {
        Table = table;
        publish(table);
    }
}
