using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Ports;
using PeerPigeon.Actors.Records;

namespace PeerPigeon.Actors.Mesh;

/// <summary>What the start of a mesh has created so far.</summary>
internal sealed record MeshRuntime
{
    public MeshCounters? Counters { get; init; }

    /// <inheritdoc cref="MeshPorts.WallClock" />
    public Func<DateTimeOffset>? WallClock { get; init; }

    /// <summary>Null in a simulation.</summary>
    public ForwardedPorts? Ports { get; init; }

    /// <summary>Null without a state directory.</summary>
    public IStateStores? Stores { get; init; }

    /// <inheritdoc cref="MeshSettings.Memory" />
    public MemoryBudget Budget { get; init; } = MemoryBudget.Ample;

    /// <inheritdoc cref="MeshPorts.Heap" />
    public HeapGuard? Heap { get; init; }

    /// <summary>Null until the mesh runs.</summary>
    public ProblemList? Problems { get; init; }

    /// <summary>Null until the mesh runs.</summary>
    public MemberTableView? MemberTable { get; init; }

    /// <summary>Why a listed room does not follow its list. Only its host may know that, so it is not announced.</summary>
    public MeshStatus.Problem? ListingProblem { get; init; }

    /// <summary>Encrypts records for selected readers; null until the mesh runs.</summary>
    public RecordReaders? Readers { get; init; }
}
