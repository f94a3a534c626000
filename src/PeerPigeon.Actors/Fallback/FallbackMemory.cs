using PeerPigeon.Actors.Networks;

namespace PeerPigeon.Actors.Fallback;

/// <summary>
/// The inputs of the <see cref="FallbackSupervisorActor"/> that it cannot recover by itself. They survive its restart; its decisions do not.
/// </summary>
internal sealed class FallbackMemory
{
    /// <summary>The command that named the monitored home network; null if none is monitored.</summary>
    public FallbackProtocol.Watch? Watched { get; set; }

    /// <summary>The latest snapshot of the home network.</summary>
    public LinkTable HomeLinks { get; set; } = LinkTable.Empty;

    /// <summary>The latest snapshot of the global network.</summary>
    public LinkTable GlobalLinks { get; set; } = LinkTable.Empty;

    /// <summary>Whether the last switch sent to the mesh made the global network active.</summary>
    public bool IsInGlobal { get; set; }

    /// <summary>The number of the last command to allow or forbid fallback. Its sender waits for the confirmation.</summary>
    public long LastAllowNumber { get; set; }

    /// <summary>Clears the state when monitoring starts, for a new home network or after a disconnect.</summary>
    public void Reset()
    {
        HomeLinks = LinkTable.Empty;
        GlobalLinks = LinkTable.Empty;
        IsInGlobal = false;
    }
}
