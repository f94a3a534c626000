using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>One end of a bridge.</summary>
/// <param name="Network">The network in which it is a member.</param>
/// <param name="Self">Its id there.</param>
internal sealed record BridgeEnd(NetworkName Network, PeerId Self);

/// <summary>One direction of a bridge.</summary>
internal sealed record BridgeRoute(BridgeEnd From, BridgeEnd To);

/// <summary>The settings of a bridge: its ends, directions, subtypes and limits.</summary>
internal sealed record BridgeRules
{
    /// <summary>The first end.</summary>
    public required BridgeEnd A { get; init; }

    /// <summary>The second end.</summary>
    public required BridgeEnd B { get; init; }

    /// <summary>Whether messages go from A to B.</summary>
    public bool AToB { get; init; } = true;

    /// <summary>Whether messages go from B to A.</summary>
    public bool BToA { get; init; } = true;

    /// <summary>Which broadcasts are carried.</summary>
    public ImmutableSortedSet<string> Subtypes { get; init; } = [Protocol.Subtypes.Chat];

    /// <summary>The maximum number of bridges a message may pass, including this one: 1 to <see cref="BridgeTrail.MostBridges"/>.</summary>
    public int Hops { get; init; } = 1;

    /// <summary>The sustained rate in each direction, in messages per second.</summary>
    public int MessagesPerSecond { get; init; } = 20;

    /// <summary>The burst size in each direction, in messages.</summary>
    public int Burst { get; init; } = 40;

    /// <summary>The capacity of each of the duplicate cache's two generations, in messages.</summary>
    public int Remembered { get; init; } = 65_536;

    /// <summary>The minimum time a message stays in the duplicate cache.</summary>
    public TimeSpan RememberedFor { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>The directions that are on.</summary>
    public ImmutableArray<BridgeRoute> Routes => [.. Both.Where(direction => direction.IsOn).Select(direction => direction.Route)];

    private (BridgeRoute Route, bool IsOn)[] Both => [(new(A, B), AToB), (new(B, A), BToA)];
}
