using System.Collections.Immutable;
using System.Globalization;

namespace PeerPigeon.Protocol;

/// <summary>What follows from the protocol level that a peer declares. Each level includes all lower ones.</summary>
/// <param name="Level">The level; 0 for a legacy peer, and for one whose capabilities are not known yet.</param>
internal readonly record struct PeerFeatures(int Level)
{
    /// <summary>The earliest release with which this one shares a network.</summary>
    public const string MinVersion = "0.7.0";

    private const int MinLevel = 7;
    private const string LevelPrefix = "level/", AgentPrefix = "peerpigeon-actors/";

    /// <summary>Whether it is known to be a native peer of a supported version.</summary>
    public bool IsNative => Level >= MinLevel;

    /// <summary>Whether it takes work and events in runs.</summary>
    public bool TakesRuns => Level >= 8;

    /// <summary>Reads the highest level in a peer's capabilities. A malformed level is ignored, like any unknown name.</summary>
    public static PeerFeatures Of(ImmutableArray<string> capabilities)
    {
        int level = 0;
        foreach (string capability in capabilities.AsSpan())
            level = Math.Max(level, LevelOf(capability));
        return new PeerFeatures(level);
    }

    /// <summary>Whether these are the capabilities of an earlier release. Every release declares the topology, and no legacy peer does.</summary>
    public static bool IsOutdated(ImmutableArray<string> capabilities) => capabilities.Contains(Capabilities.Topology) && !Of(capabilities).IsNative;

    /// <summary>The version of an outdated peer, as far as its agent shows it.</summary>
    public static string VersionOf(string? agent) => agent?.StartsWith(AgentPrefix, StringComparison.Ordinal) == true
        ? $"version {Labels.Escape(agent[AgentPrefix.Length..], Labels.MaxNameLength)}"
        : "an earlier version";

    private static int LevelOf(string capability) => capability.StartsWith(LevelPrefix, StringComparison.Ordinal)
        && int.TryParse(capability.AsSpan(LevelPrefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out int level) ? level : 0;
}
