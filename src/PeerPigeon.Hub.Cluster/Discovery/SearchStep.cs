using System.Collections.Immutable;
using Akka.Actor;

namespace PeerPigeon.Hub.Cluster;

/// <summary>The next action that a <see cref="HubSearch"/> has chosen for this process.</summary>
internal abstract record SearchStep
{
    private SearchStep()
    {
    }

    /// <summary>Do nothing for now.</summary>
    public sealed record Wait : SearchStep
    {
        public static readonly Wait Instance = new();
    }

    /// <summary>Form a new cluster.</summary>
    public sealed record Begin : SearchStep
    {
        public static readonly Begin Instance = new();
    }

    /// <summary>Join an existing cluster.</summary>
    /// <param name="Members">Processes that are in it.</param>
    public sealed record Join(ImmutableArray<Address> Members) : SearchStep;

    /// <summary>Shut down, because a second cluster outranks this one.</summary>
    public sealed record GiveWay : SearchStep
    {
        public static readonly GiveWay Instance = new();
    }
}
