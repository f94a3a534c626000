using Akka.Actor;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.MeshProtocol;

namespace PeerPigeon.Actors;

/// <summary>Puts, gets and deletions of the application that are under way. Each has a number, and gets one answer.</summary>
internal sealed class ApplicationCalls(MeshContext mesh, NetworkName network)
{
    private readonly DhtSettings _settings = mesh.Settings.Dht;
    private readonly Dictionary<long, IActorRef> _askers = [];
    private long _last;

    /// <summary>Why no look-up can begin now.</summary>
    public Refused TooBusy => new(
        MeshErrors.Busy, $"{_settings.Lookups} look-ups (dht.lookup.at-once) are under way in network '{network}'; await some of them first");

    /// <summary>Why nothing was found, though there may be something.</summary>
    public Refused TooSlow => new(
        MeshErrors.Busy,
        $"the members of network '{network}' that would have the record did not all answer within {_settings.LookupTimeout.TotalSeconds:0.###} s "
        + "(dht.lookup.timeout); read it again later");

    /// <summary>Begins a call.</summary>
    /// <param name="asker">Who waits for the answer.</param>
    /// <param name="start">Gets the call's number; false: there are too many look-ups.</param>
    public void Begin(IActorRef asker, Func<long, bool> start)
    {
        long call = ++_last;
        _askers.Add(call, asker);
        if (!start(call))
            Answer(call, TooBusy);
    }

    public void Answer(long call, object answer)
    {
        if (!_askers.Remove(call, out IActorRef? asker))
            return;
        mesh.Counters.Dht.CountAnswered(answer);
        asker.Tell(answer);
    }

    /// <summary>Nothing will be found or written any more: whoever waits is told.</summary>
    public void End()
    {
        foreach ((_, IActorRef asker) in _askers.OrderBy(pair => pair.Key))
            asker.Tell(
                new Refused(
                    MeshErrors.NotConnected, $"the mesh left network '{network}' before the record was found or written; try again where it is now"));
    }
}
