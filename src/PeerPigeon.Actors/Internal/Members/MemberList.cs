using Akka.Actor;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.MembersProtocol;

namespace PeerPigeon.Actors;

/// <summary>Holds the <see cref="MemberView"/> of one network, and notifies listeners when it changes.</summary>
internal sealed class MemberList(MeshContext mesh, NetworkName network, Random random, IActorClock clock)
{
    private readonly MembersSettings _settings = mesh.Settings.Members;
    private readonly List<IActorRef> _listeners = [];
    private readonly SortedSet<PeerId> _gone = [];
    private long _publishedVersion;
    private MembersChanged? _published;

    public MemberView View { get; private set; } = new(mesh.Self, mesh.Settings.Members.Rules, random);

    /// <summary>How many members the network has.</summary>
    public int Estimate => View.Estimate(clock.Now);

    /// <summary>Removes all members, but keeps the listeners.</summary>
    public void Clear()
    {
        View = new(mesh.Self, _settings.Rules, random);
        _publishedVersion = -1;
    }

    /// <summary>Adds a listener for future changes.</summary>
    public void Add(IActorRef listener) => _listeners.Add(listener);

    /// <summary>Adds a listener and sends it the current members.</summary>
    /// <returns>Whether the listener is new.</returns>
    public bool Subscribe(IActorRef listener)
    {
        bool isNew = !_listeners.Contains(listener);
        if (isNew)
            Add(listener);
        listener.Tell(_published ?? Describe());
        return isNew;
    }

    public void Unsubscribe(IActorRef listener) => _listeners.Remove(listener);

    public void AddGone(IEnumerable<PeerId> peers) => _gone.UnionWith(peers);

    public void RemoveGone(PeerId peer) => _gone.Remove(peer);

    /// <summary>Schedules a notification if the view has changed. The delay coalesces a burst of changes.</summary>
    public void SchedulePublish()
    {
        if (View.Version != _publishedVersion && !clock.IsRunning("tell"))
            clock.Once("tell", _settings.TellAfter, Publish);
    }

    private void Publish()
    {
        _published = Describe();
        _gone.Clear();
        _publishedVersion = View.Version;
        foreach (IActorRef listener in _listeners)
            listener.Tell(_published);
    }

    private MembersChanged Describe() => new(View.Members(), Estimate) { Network = network, Gone = [.. _gone] };
}
