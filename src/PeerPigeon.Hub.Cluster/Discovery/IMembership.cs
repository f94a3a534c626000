using System.Collections.Immutable;
using Akka.Actor;

namespace PeerPigeon.Hub.Cluster;

/// <summary>The part of Akka.Cluster that a <see cref="DiscoveryActor"/> needs.</summary>
internal interface IMembership
{
    /// <summary>This process.</summary>
    Address Self { get; }

    /// <summary>Whether this process is leaving or has left its cluster, so that others cannot join through it.</summary>
    bool IsLeaving { get; }

    /// <summary>The members of this process's cluster; empty while it is in none.</summary>
    ImmutableHashSet<Address> Members { get; }

    /// <summary>The members that are currently unreachable.</summary>
    ImmutableHashSet<Address> Unreachable { get; }

    /// <summary>The discovery actor of another process.</summary>
    ICanTell At(Address other);

    /// <summary>The address of the process that hosts an actor.</summary>
    Address AddressOf(IActorRef actor);

    /// <summary>Forms a new cluster.</summary>
    void Form();

    /// <summary>Joins the cluster of the given members.</summary>
    void Join(ImmutableArray<Address> members);

    /// <summary>Shuts down the actor system, so that it joins the other cluster after a restart.</summary>
    void ShutDown();
}
