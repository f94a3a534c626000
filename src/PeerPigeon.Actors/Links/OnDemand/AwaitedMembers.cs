using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Members;
using PeerPigeon.Actors.Routing;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Links;

/// <summary>Delays the streams and signals of a member that the list may omit, as a leaf's does, while its announcement is fetched.</summary>
/// <param name="router">Passes the request to the members actor.</param>
internal sealed class AwaitedMembers(IActorRef router, IActorClock clock)
{
    private const int MaxMembers = 64, MaxActions = 64;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly Dictionary<PeerIdentity, List<Action<bool>>> _waiting = [];
    private MembersProtocol.MembersChanged? _list;

    /// <summary>Runs an action when the member is known, or waiting for it is pointless. Actions for one member keep their order.</summary>
    /// <remarks>Its argument is false if the actor stops first.</remarks>
    public void Run(PeerId member, Action<bool> action)
    {
        if (!_waiting.TryGetValue(member, out List<Action<bool>>? actions)
            && _waiting.Count < MaxMembers && MemberInquiries.MayOmit(_list, member))
        {
            actions = [];
            _waiting[member] = actions;
            router.Tell(new MembersProtocol.Need(new MemberSelector { Id = member }));
            clock.Once(actions, Timeout, () => Release(member));
        }

        if (actions is { Count: < MaxActions })
            actions.Add(action);
        else
            action(true);
    }

    /// <summary>Prepares to recognise a successor of a member. A leaf asks its uplink for the members with that name.</summary>
    public SuccessorWatch? Watch(PeerId member)
    {
        SuccessorWatch? watch = SuccessorWatch.Of(member, _list);
        if (watch is not null && _list!.Coverage?.Covers(watch.Candidates) == false)
            router.Tell(new MembersProtocol.Need(watch.Candidates));
        return watch;
    }

    public bool IsReplaced(SuccessorWatch? watch) => watch?.IsReplacedIn(_list) == true;

    public void OnMembers(MembersProtocol.MembersChanged list)
    {
        _list = list;
        foreach (MemberFact member in list.Members)
            Release(member.Id);
    }

    /// <summary>Calls all actions with false, because the actor is stopping.</summary>
    public void CancelAll()
    {
        foreach (Action<bool> action in _waiting.Values.SelectMany(actions => actions))
            action(false);
    }

    private void Release(PeerId member)
    {
        if (!_waiting.Remove(member, out List<Action<bool>>? actions))
            return;
        clock.Cancel(actions);
        actions.ForEach(action => action(true));
    }
}
