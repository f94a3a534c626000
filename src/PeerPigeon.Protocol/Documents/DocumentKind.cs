namespace PeerPigeon.Protocol;

/// <summary>What an entry is a part of.</summary>
/// <remarks>A document is one entry. What merges has one for each item, so that changes of several do not collide.</remarks>
public enum DocumentKind
{
    /// <summary>A document: one value.</summary>
    Document,

    /// <summary>A map: an entry for each field.</summary>
    Map,

    /// <summary>A set: an entry for each element.</summary>
    Set,

    /// <summary>A counter: an entry for each writer's own sum.</summary>
    Counter,

    /// <summary>A part of a document that is too large for one entry. It is kept as long as the document names it.</summary>
    Part,

    /// <summary>A summary of deletions: which of one writer's creations have ended.</summary>
    Removal,

    /// <summary>How much of one writer's sum a clearing of the counter has subtracted.</summary>
    Cleared,

    /// <summary>A note that peers keep about the store itself.</summary>
    Note,
}
