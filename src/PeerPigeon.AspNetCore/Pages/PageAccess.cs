using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore;

/// <summary>Applies <see cref="PageRights"/>. Each method throws a <see cref="MeshException"/> for what is not granted.</summary>
internal static class PageAccess
{
    /// <summary>Whether a topic is the library's own, such as that of a managed network's administration. No right includes it.</summary>
    public static bool IsReserved(string topic) => topic.StartsWith('$');

    /// <param name="granted">The patterns of the right.</param>
    /// <param name="right">The name of the right.</param>
    /// <param name="topic">The page's topic or pattern.</param>
    /// <param name="allowsWildcards">Whether it may be a pattern.</param>
    public static void RequireTopic(IReadOnlyList<string> granted, string right, string topic, bool allowsWildcards = false)
    {
        Payloads.CheckTopic(topic, allowsWildcards);
        if (IsReserved(topic))
            throw new MeshException(MeshErrors.Forbidden, $"a page cannot use '{Printable.Brief(topic)}', because '$' begins a reserved topic");
        if (!granted.Any(pattern => Topics.Covers(pattern, topic)))
            throw NotGranted(right, topic);
    }

    public static void RequireFeed(PageRights rights, FeedKey feed)
    {
        switch (feed.Kind)
        {
            case FeedKey.Topic:
                RequireTopic(rights.Subscribe, nameof(rights.Subscribe), feed.Name, allowsWildcards: true);
                break;
            case FeedKey.Document or FeedKey.Map or FeedKey.Set or FeedKey.Counter:
                RequireDocument(rights, feed.Name);
                break;
            case FeedKey.Presence when feed.Name.Length == 0:
                if (!rights.Presence)
                    throw new MeshException(MeshErrors.Forbidden, "this page may not see who is present; grant PageRights.Presence");
                break;
            default:
                throw new MeshException(
                    MeshErrors.BadCommand, $"a page cannot watch a '{Printable.Brief(feed.Kind)}'; use 'document', 'map', 'set' or 'counter'");
        }
    }

    private static void RequireDocument(PageRights rights, string name)
    {
        if (name.Length is 0 or > PageLimits.MaxNameLength)
            throw new MeshException(MeshErrors.BadKey, $"the name has {name.Length} characters; use 1 to {PageLimits.MaxNameLength}");
        if (!rights.Watch.Any(pattern => DocumentPatterns.Matches(pattern, name)))
            throw NotGranted(nameof(rights.Watch), name);
    }

    private static MeshException NotGranted(string right, string subject) =>
        new(MeshErrors.Forbidden, $"this page has no right to '{Printable.Brief(subject)}'; the server grants it in PageRights.{right}");
}
