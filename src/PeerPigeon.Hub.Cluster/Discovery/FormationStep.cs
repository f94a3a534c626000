using System.Collections.Immutable;
using Akka.Actor;

namespace PeerPigeon.Hub.Cluster;

/// <summary>The next action that a <see cref="ClusterFormation"/> has chosen for this process.</summary>
internal abstract record FormationStep
{
    private FormationStep()
    {
    }

    /// <summary>Do nothing for now.</summary>
    public sealed record Wait : FormationStep
    {
        public static readonly Wait Instance = new();
    }

    /// <summary>Form a new cluster.</summary>
    public sealed record Form : FormationStep
    {
        public static readonly Form Instance = new();
    }

    /// <summary>Join an existing cluster.</summary>
    /// <param name="Members">Processes that are in it.</param>
    public sealed record Join(ImmutableArray<Address> Members) : FormationStep;

    /// <summary>Shut down, because a second cluster outranks this one.</summary>
    public sealed record ShutDown : FormationStep
    {
        public static readonly ShutDown Instance = new();
    }
}
