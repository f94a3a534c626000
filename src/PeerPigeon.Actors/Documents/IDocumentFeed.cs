using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>A subscriber to document changes. It is called on the storage actor and must not block.</summary>
internal interface IDocumentFeed
{
    /// <summary>The bucket whose changes it receives.</summary>
    BucketName Bucket => BucketName.Default;

    /// <summary>The value of <see cref="Networks.OverlayView.Switches"/> when it was created.</summary>
    long Switches => 0;

    /// <summary>The home network has changed, so the subscriber has to read everything again.</summary>
    /// <param name="former">The bucket's table in the former network, if it had one.</param>
    void Reset(DocumentTable? former)
    {
    }

    /// <summary>A document has changed.</summary>
    /// <param name="label">Its name without owner.</param>
    /// <param name="change">The new state, loaded only on demand.</param>
    void Notify(string label, Lazy<DocumentChange> change)
    {
    }

    /// <summary>An entry of a map, set or counter has changed.</summary>
    /// <param name="isNamed">Tests whether the collection has a given name.</param>
    /// <param name="place">The place of the entry.</param>
    void Notify(DocumentKind kind, Func<string, bool> isNamed, ulong place)
    {
    }
}
