using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Documents;

namespace PeerPigeon.Actors.Migrations;

/// <summary>What the documents have of one durable message in the format of version 0.3.0.</summary>
/// <param name="Key">The key of the message.</param>
/// <param name="HasContent">Whether the message is stored with its content.</param>
/// <param name="Failure">The outcome in the marker with which the sender has replaced a failed message.</param>
/// <param name="Receipt">The outcome in the addressee's receipt. The sender's deletion of the message stands for success.</param>
internal sealed record QueueDocument(QueueKey Key, bool HasContent, string? Failure, string? Receipt)
{
    /// <summary>The outcome of a message that was handled. Every other outcome is an error code.</summary>
    public const string Handled = "ok";
}

/// <summary>Reads such messages on the storage actor.</summary>
internal static class QueueDocuments
{
    /// <summary>Calls back if there are messages from or to this peer, and whenever one changes.</summary>
    public static void Watch(BucketStore bucket, Action onChanged)
    {
        if (KeysIn(bucket).Any())
            onChanged();
        bucket.Table.DocumentChanged += (before, after) =>
        {
            if ((after ?? before) is { } head && QueueKey.Of(head)?.Involves(bucket.Context.Mesh.Self) == true)
                onChanged();
        };
    }

    /// <summary>The messages from and to this peer, in the order in which they were enqueued.</summary>
    /// <exception cref="MeshException">A receipt cannot be read at the moment.</exception>
    public static QueueDocument[] List(BucketStore bucket) =>
        [.. KeysIn(bucket).Distinct().OrderBy(key => key.Id, DurableId.BySequence).Select(key => Describe(bucket, key))];

    public static bool IsDeleted(BucketStore bucket, QueueKey key) =>
        bucket.Table.Replica.Origins.HasEnded(key.From, key.Id.Origin) || bucket.Table.Entries.At(PlaceOf(bucket, key)).Any(head => head.IsDeleted);

    /// <returns>Null if the message is gone, or cannot be decrypted.</returns>
    /// <exception cref="MeshException">It cannot be read at the moment.</exception>
    public static Content? Read(BucketStore bucket, QueueKey key)
    {
        if (Find(bucket, key) is not { IsPrivate: true } head)
            return null;
        OpenedEntry opened = Open(bucket, head);
        string? otherKey = key.From.SameBytes(bucket.Context.Mesh.Self)
            ? opened.Grants?.Keys.GetValueOrDefault(key.To)
            : bucket.Table.Cache.Load(head).Entry.Signature?.Key;
        if (otherKey is null || DurableEnvelope.Read(opened.Value) is not { } envelope)
            return null;
        return new Content(envelope, otherKey, [.. envelope.After.Select(id => Describe(bucket, key with { Id = id }))]);
    }

    private static IEnumerable<QueueKey> KeysIn(BucketStore bucket) => bucket.Table.Entries.QueueBytes == 0 ? [] :
        bucket.Table.Entries.All.Select(QueueKey.Of).OfType<QueueKey>()
            .Where(key => key.Involves(bucket.Context.Mesh.Self)).Select(key => key.Message);

    private static QueueDocument Describe(BucketStore bucket, QueueKey key)
    {
        EntryHead? message = Find(bucket, key);
        string? receipt = IsDeleted(bucket, key) ? QueueDocument.Handled : OutcomeIn(bucket, Find(bucket, key.Receipt));
        return new QueueDocument(key, message is { IsPrivate: true }, OutcomeIn(bucket, message), receipt);
    }

    private static string? OutcomeIn(BucketStore bucket, EntryHead? head)
    {
        if (head is not { IsPrivate: false })
            return null;
        return Open(bucket, head).Value.TryGetString(out string? code) ? code : MeshErrors.BadContent;
    }

    private static OpenedEntry Open(BucketStore bucket, EntryHead head) => bucket.Table.Open(head) is { IsArriving: false } opened
        ? opened
        : throw new MeshException(MeshErrors.Busy, "a part of a durable message is damaged on this disk, and is being fetched again");

    private static EntryHead? Find(BucketStore bucket, QueueKey key) =>
        bucket.Table.Replica.Visible(PlaceOf(bucket, key)) is [var head, ..] ? head : null;

    private static ulong PlaceOf(BucketStore bucket, QueueKey key) => EntryHead.PlaceOf(key.In(bucket.Network));

    /// <param name="Envelope">The decrypted message.</param>
    /// <param name="OtherKey">The public key of its sender or, for an own message, of its addressee.</param>
    /// <param name="Predecessors">The messages that it must follow.</param>
    public sealed record Content(DurableEnvelope Envelope, string OtherKey, QueueDocument[] Predecessors);
}
