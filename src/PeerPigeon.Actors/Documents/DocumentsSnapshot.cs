using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>The state of the document store at one moment. The storage actor publishes it.</summary>
internal sealed record DocumentsSnapshot
{
    /// <summary>A warning that the store is nearly full; null if it is not.</summary>
    public Diagnosis? Shortage { get; init; }

    /// <summary>Whether the store nearly reaches a limit that the memory budget has lowered.</summary>
    public bool IsShortOfMemory { get; init; }

    /// <summary>Whether the buckets that this peer keeps have not all caught up since it joined. Readiness waits for them.</summary>
    public bool IsCatchingUp { get; init; } = true;

    /// <summary>The changes that would end with this process, because it has no state directory and no member is known to have them.</summary>
    public int OnlyInMemory { get; init; }

    /// <summary>Whether this peer holds entries, and has no state directory for them.</summary>
    public bool HasEntriesInMemory { get; init; }

    /// <summary>Kept here because it must outlive a restart of the actors, as the storage does.</summary>
    public FormerNetworks Former { get; init; } = FormerNetworks.None;

    /// <summary>Null until the storage actor has started.</summary>
    public DocumentFacts? Facts { get; init; }
}
