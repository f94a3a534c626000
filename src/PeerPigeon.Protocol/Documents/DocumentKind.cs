namespace PeerPigeon.Protocol;

/// <summary>The kind of data that a storage entry belongs to.</summary>
/// <remarks>
/// A document is one entry. A map, set or counter has one entry per item, so concurrent changes to different items do not conflict.
/// </remarks>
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

    /// <summary>A part of a document that is too large for one entry. It is kept as long as the document refers to it.</summary>
    Part,

    /// <summary>A compact record of deletions: which of one writer's creations have been removed.</summary>
    Removal,

    /// <summary>The amount subtracted from one writer's sum by clearing the counter.</summary>
    Cleared,

    /// <summary>Internal metadata that peers keep about the store.</summary>
    Note,
}
