using static PeerPigeon.Actors.Documents.StorageProtocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>What the replication of a bucket needs from its store.</summary>
internal interface ISyncedStore
{
    /// <summary>Whether this peer would drop an entry that a member offers.</summary>
    bool IsUnwanted(EntryHead head);

    /// <summary>Whether the disk cannot keep up, so that further entries have to wait.</summary>
    bool IsDiskBehind();

    /// <summary>Queues a write behind the application's writes to the same name.</summary>
    void Write(IWrite write, Action<object> reply);

    /// <summary>Removes this peer's copy of an entry.</summary>
    void DropQuietly(EntryHead head);
}
