using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster;

namespace PeerPigeon.Hub.Cluster;

/// <summary>Implements <see cref="IMembership"/> with Akka.Cluster.</summary>
internal sealed class Membership(ActorSystem system, CoordinatedShutdown.Reason shutdownReason) : IMembership
{
    private readonly Akka.Cluster.Cluster _cluster = Akka.Cluster.Cluster.Get(system);

    public Address Self => _cluster.SelfAddress;

    // Before it joins, a process has the status Removed too.
    public bool IsLeaving => _cluster.IsTerminated || _cluster.SelfMember.Status is MemberStatus.Leaving or MemberStatus.Exiting or MemberStatus.Down;

    public ImmutableHashSet<Address> Members => [.. _cluster.State.Members.Select(static member => member.Address)];

    public ImmutableHashSet<Address> Unreachable => [.. _cluster.State.Unreachable.Select(static member => member.Address)];

    public ICanTell At(Address other) => system.ActorSelection($"{other}/user/{DiscoveryActor.Name}");

    public Address AddressOf(IActorRef actor) => actor.Path.Address;

    public void Form() => _cluster.Join(_cluster.SelfAddress);

    public void Join(ImmutableArray<Address> members) => _cluster.JoinSeedNodes(members);

    public void ShutDown() => _ = CoordinatedShutdown.Get(system).Run(shutdownReason);
}
