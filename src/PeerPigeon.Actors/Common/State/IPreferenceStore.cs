namespace PeerPigeon.Actors.Common;

/// <summary>The file of a peer's preferences, real or simulated. Writes block until they are durable.</summary>
internal interface IPreferenceStore
{
    /// <summary>The preferences, as read or last written.</summary>
    PeerPreferences Preferences { get; }

    /// <summary>Whether the preferences are damaged or missing, and no run has saved new ones. The last network is then unknown.</summary>
    bool HasLostPreferences { get; }

    /// <summary>Runs the writes that their callers do not wait for.</summary>
    TaskScheduler Scheduler { get; }

    /// <remarks>If it fails, the file has the earlier content.</remarks>
    void Save(PeerPreferences preferences);

    /// <summary>Disables fallback by overwriting the file in place, which a full disk usually allows.</summary>
    /// <remarks>A crash can tear this write, but damaged preferences disable fallback too.</remarks>
    void DisableFallbackInPlace();
}
