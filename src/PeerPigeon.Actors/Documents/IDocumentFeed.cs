using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Who hears of changes. Called by the actor, and never waits.</summary>
internal interface IDocumentFeed
{
    /// <summary>A document has changed.</summary>
    /// <param name="label">Its name without owner.</param>
    /// <param name="change">What it is now. Its value is read only if somebody asks.</param>
    void Tell(string label, Lazy<DocumentChange> change)
    {
    }

    /// <summary>An item of something that merges has changed.</summary>
    /// <param name="kind">What it is.</param>
    /// <param name="isNamed">Whether a name is its name.</param>
    /// <param name="place">Which item.</param>
    void Tell(DocumentKind kind, Func<string, bool> isNamed, ulong place)
    {
    }
}
