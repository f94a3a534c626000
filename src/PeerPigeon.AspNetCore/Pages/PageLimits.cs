using PeerPigeon.Actors.Messaging;

namespace PeerPigeon.AspNetCore;

/// <summary>The fixed limits of the gateway for web pages. <see cref="PeerPigeonPagesOptions"/> has the others.</summary>
internal static class PageLimits
{
    /// <summary>The requests of one page that may wait for their replies.</summary>
    public const int MaxRequests = 32;

    /// <summary>The calls of one page that may run, or wait to write their results. At this limit, SignalR stops reading from the page.</summary>
    public const int MaxCalls = MaxRequests + 16;

    /// <summary>The subscriptions and watches of one page.</summary>
    public const int MaxFeeds = 256;

    /// <summary>The different subscriptions and watches of all pages of a user.</summary>
    public const int MaxFeedsOfUser = 2 * MaxFeeds;

    /// <summary>The different subscriptions of a room. The other half of the peer's limit is left to the application.</summary>
    public const int MaxTopicsOfRoom = EndpointRegistry.MaxPatterns / 2;

    /// <summary>The different watches of a room. Each change of a document visits all of them.</summary>
    public const int MaxWatchesOfRoom = 10_000;

    /// <summary>The messages that may wait for one page. It exceeds the largest message.</summary>
    public const int MaxQueuedBytes = 2 * 1024 * 1024;

    /// <summary>The size of a watched value, as JSON. Each page gets a copy at each change.</summary>
    public const int MaxWatchedBytes = 1024 * 1024;

    /// <summary>The characters in the name of a watched value.</summary>
    public const int MaxNameLength = 1024;
}
