using System.Collections.Immutable;
using Akka.Actor;

namespace PeerPigeon.Hub.Cluster;

/// <summary>Finds processes of a hub.</summary>
internal interface IProcessFinder
{
    /// <summary>Describes the lookup, for the log.</summary>
    string Name { get; }

    /// <summary>The addresses found now, which may include this process. Completes within a timeout.</summary>
    Task<ImmutableArray<Address>> FindAsync();
}
