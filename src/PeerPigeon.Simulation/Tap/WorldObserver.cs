using PeerPigeon.Actors;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>Base class of observers that see every frame and status change in a world. An observer must not affect the run.</summary>
internal abstract class WorldObserver
{
    /// <summary>A frame is passed to a link, before any fault is injected.</summary>
    public virtual void LinkSent(in ObservedFrame observed)
    {
    }

    /// <summary>A link delivered a frame.</summary>
    public virtual void LinkArrived(in ObservedFrame observed)
    {
    }

    /// <summary>A message is sent to a hub, or came from one.</summary>
    public virtual void HubMessage(in ObservedSignal observed)
    {
    }

    /// <summary>One end of a link opened.</summary>
    public virtual void LinkOpened(TappedLink link)
    {
    }

    /// <summary>One end of a link closed.</summary>
    public virtual void LinkClosed(TappedLink link)
    {
    }

    /// <summary>A participant announced, or its hub connection ended.</summary>
    public virtual void SessionChanged(Participant peer)
    {
    }

    /// <summary>A mesh reported a status change.</summary>
    public virtual void StatusChanged(SimulatedPeer peer, MeshStatusChanged change)
    {
    }

    /// <summary>A text was delivered to an application after the given number of hops.</summary>
    public virtual void Delivered(Participant peer, string text, int hops)
    {
    }

    /// <summary>A mesh gave a message to its application.</summary>
    public virtual void MessageReceived(SimulatedPeer peer, MeshMessage message)
    {
    }

    /// <summary>A mesh reported to its application that it missed broadcasts.</summary>
    public virtual void Missed(SimulatedPeer peer, MessagesMissed missed)
    {
    }

    /// <summary>A peer started to write a document or a tombstone to its disk.</summary>
    public virtual void DocumentStored(SimulatedPeer peer, NetworkName network, StoredEntry kept)
    {
    }

    /// <summary>Called periodically, while all actors are idle.</summary>
    public virtual void Sample(DateTimeOffset now)
    {
    }
}

/// <summary>Dispatches the events of a world to all registered observers.</summary>
internal sealed class Observers
{
    private readonly List<WorldObserver> _all = [];

    public void Add(WorldObserver observer) => _all.Add(observer);

    public void LinkSent(in ObservedFrame observed)
    {
        foreach (WorldObserver observer in _all)
            observer.LinkSent(observed);
    }

    public void LinkArrived(in ObservedFrame observed)
    {
        foreach (WorldObserver observer in _all)
            observer.LinkArrived(observed);
    }

    public void HubMessage(SimulatedHub hub, Participant peer, bool isUpward, ReadOnlyMemory<byte> payload, bool isLate = false)
    {
        if (_all.Count == 0)
            return;
        SignalCodec.TryDecode(payload, ProtocolLimits.Default, out SignalMessage? message, out _);
        ObservedSignal observed = new(hub, peer, isUpward, payload, message) { IsLate = isLate };
        foreach (WorldObserver observer in _all)
            observer.HubMessage(observed);
    }

    public void LinkOpened(TappedLink link) => _all.ForEach(observer => observer.LinkOpened(link));

    public void LinkClosed(TappedLink link) => _all.ForEach(observer => observer.LinkClosed(link));

    public void SessionChanged(Participant peer) => _all.ForEach(observer => observer.SessionChanged(peer));

    public void StatusChanged(SimulatedPeer peer, MeshStatusChanged change) => _all.ForEach(observer => observer.StatusChanged(peer, change));

    public void Delivered(Participant peer, string text, int hops = 0) => _all.ForEach(observer => observer.Delivered(peer, text, hops));

    public void MessageReceived(SimulatedPeer peer, MeshMessage message) => _all.ForEach(observer => observer.MessageReceived(peer, message));

    public void Missed(SimulatedPeer peer, MessagesMissed missed) => _all.ForEach(observer => observer.Missed(peer, missed));

    public void DocumentStored(SimulatedPeer peer, NetworkName network, StoredEntry kept) =>
        _all.ForEach(observer => observer.DocumentStored(peer, network, kept));

    public void Sample(DateTimeOffset now) => _all.ForEach(observer => observer.Sample(now));
}
