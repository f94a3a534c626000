using System.Collections.Immutable;
using System.Globalization;

namespace PeerPigeon.Protocol;

/// <summary>The features that follow from a peer's protocol level. Each level includes all lower ones.</summary>
/// <param name="Level">The level; 0 for versions before 0.5.0, which have only named <see cref="Capabilities"/>.</param>
internal readonly record struct PeerFeatures(int Level)
{
    private const string LevelPrefix = "level/";
    private const int V050 = 5, V060 = 6, V070 = 7;

    public bool IsV040OrOlder => Level < V050;

    /// <summary>Whether it reads fragments and packed frames on a sealed link.</summary>
    public bool ReadsBinaryFrames => Level >= V050;

    /// <summary>Whether it reads durable messages that only their session encrypts.</summary>
    public bool ReadsUnsealedOffers => Level >= V050;

    /// <summary>Whether it reads the proofs with which a stopping group member passes on messages.</summary>
    public bool ReadsGroupProofs => Level >= V050;

    public bool ReadsRoutingZones => Level >= V050;

    /// <summary>Whether it answers the built-in requests of remote administration.</summary>
    public bool AnswersBuiltInRequests => Level >= V050;

    /// <summary>Whether it reads segments of queue packets, and reports of success in place of receipts.</summary>
    public bool ReadsQueueSegments => Level >= V060;

    /// <summary>Whether it keeps the registry of durable subscribers.</summary>
    public bool KeepsSubscribers => Level >= V070;

    /// <summary>Reads the highest level in a peer's capabilities. A malformed level is ignored, like any unknown name.</summary>
    public static PeerFeatures Of(ImmutableArray<string> capabilities)
    {
        int level = 0;
        foreach (string capability in capabilities.AsSpan())
            level = Math.Max(level, LevelOf(capability));
        return new PeerFeatures(level);
    }

    /// <summary>Whether a capability stands for this level or a lower one. A peer lists only its highest <c>level/N</c>.</summary>
    public bool Includes(string capability) => LevelOf(capability) is > 0 and int required && Level >= required;

    private static int LevelOf(string capability)
    {
        if (capability == Capabilities.Binary)
            return V050;
        if (!capability.StartsWith(LevelPrefix, StringComparison.Ordinal))
            return 0;
        return int.TryParse(capability.AsSpan(LevelPrefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out int level) ? level : 0;
    }
}
