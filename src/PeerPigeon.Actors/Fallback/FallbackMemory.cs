namespace PeerPigeon.Actors;

/// <summary>What the supervisor of fallback was told, and cannot find out again: it outlives a fault, unlike what was decided from it.</summary>
internal sealed class FallbackMemory
{
    /// <summary>The home that is watched; null: none is.</summary>
    public FallbackProtocol.Watch? Watched { get; set; }

    /// <summary>The latest snapshot of the home network.</summary>
    public LinkTable HomeLinks { get; set; } = LinkTable.Empty;

    /// <summary>The latest snapshot of the global network.</summary>
    public LinkTable GlobalLinks { get; set; } = LinkTable.Empty;

    /// <summary>Whether the mesh was told last that the global network is the active one.</summary>
    public bool IsInGlobal { get; set; }

    /// <summary>The number of the last order to allow or forbid fallback: whoever gave it waits until it is carried out.</summary>
    public long LastOrder { get; set; }

    /// <summary>Another home is watched, or the same after a pause.</summary>
    public void Begin()
    {
        HomeLinks = GlobalLinks = LinkTable.Empty;
        IsInGlobal = false;
    }
}
