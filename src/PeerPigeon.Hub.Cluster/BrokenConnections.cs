using System.Collections.Immutable;
using Akka.Actor;

namespace PeerPigeon.Hub.Cluster;

/// <summary>
/// The addresses of processes whose Akka.Remote connection has dropped. They are probably down, so callers can stop waiting for their replies seconds
/// before the cluster marks them unreachable. Thread-safe.
/// </summary>
internal sealed class BrokenConnections
{
    private ImmutableHashSet<Address> _addresses = [];

    public bool Contains(Address address) => Volatile.Read(ref _addresses).Contains(address);

    public void Add(Address address) => ImmutableInterlocked.Update(ref _addresses, static (all, one) => all.Add(one), address);

    public void Remove(Address address) => ImmutableInterlocked.Update(ref _addresses, static (all, one) => all.Remove(one), address);
}
