using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>A change of this peer's patterns. It does not refer to the endpoint, which would keep the application's objects alive.</summary>
/// <param name="Version">The version of the profile that made the change.</param>
/// <param name="Interest">The pattern, with the version that added it.</param>
/// <param name="Options">The options of its endpoint.</param>
/// <param name="IsHandler">False for a subscription.</param>
internal sealed record PatternChange(long Version, TopicInterest Interest, ReceiveOptions Options, bool IsHandler)
{
    public bool IsRemoval => Version != Interest.Version;

    public bool SharesWork => IsHandler || Interest.Group is not null;

    public static PatternChange Adding(Endpoint endpoint) => new(endpoint.Version, endpoint.Interest, endpoint.Options, endpoint is not Subscription);

    public static PatternChange Removing(Endpoint endpoint, long version) => Adding(endpoint) with { Version = version };

    public InterestChange ToMessage() => this switch
    {
        { IsRemoval: true } => new(Interest.Version, InterestKind.Removed),
        { IsHandler: true } => new(Version, InterestKind.Handler, Interest.Pattern),
        { Interest.Group: { } group } => new(Version, InterestKind.Group, Interest.Pattern, group),
        _ => new(Version, Interest.IsMonitor ? InterestKind.Monitor : InterestKind.Subscription, Interest.Pattern),
    };
}

/// <summary>The latest changes of this peer's patterns, so that a reader which is not far behind need not read all patterns again.</summary>
/// <param name="Changes">The changes, oldest first.</param>
/// <param name="CompleteAfter">The version of the last change that it no longer has.</param>
internal sealed record PatternLog(ImmutableList<PatternChange> Changes, long CompleteAfter)
{
    public const int Capacity = 4096;

    public static PatternLog Empty { get; } = new([], 0);

    public PatternLog Add(PatternChange change) => Changes.Count < Capacity
        ? new(Changes.Add(change), CompleteAfter)
        : new(Changes.RemoveAt(0).Add(change), Changes[0].Version);

    /// <summary>The changes after a version; null if the reader has to start over.</summary>
    public IReadOnlyList<PatternChange>? After(long version)
    {
        if (version == 0 || version < CompleteAfter)
            return null;
        int first = Changes.Count;
        while (first > 0 && Changes[first - 1].Version > version)
            first--;
        return Changes.GetRange(first, Changes.Count - first);
    }
}
