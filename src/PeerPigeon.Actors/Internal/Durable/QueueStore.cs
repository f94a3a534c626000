using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Reads and writes the documents of durable messages (docs/durable-messages.md, "Stored format").</summary>
internal sealed class QueueStore(StorageContext context, DocumentTable table, Writers writers, DocumentWrites writes)
{
    /// <summary>The outcome of a message that was handled. Every other outcome is an error code.</summary>
    public const string Handled = "ok";

    public static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(10), CatchUpPoll = TimeSpan.FromMilliseconds(250);

    public StorageContext Context => context;

    public NetworkName Network => table.Network;

    public PeerId Self => context.Mesh.Self;

    public long Now => writers.Run.Now;

    /// <summary>The origin that the next new document of this peer will have.</summary>
    public Dot NextOrigin => writers.Origins.Peek(Self);

    /// <summary>Whether other members may still bring news, such as receipts, from the time when this peer was not running.</summary>
    public bool IsCatchingUp => context.Bucket.State.CatchUp == CatchUpState.Pending;

    /// <summary>Whether entries of other members may have been refused for lack of room.</summary>
    public bool IsFull => table.Entries.QueueBytes >= context.Mesh.Settings.Documents.QueueBytes;

    public bool IsStopped { get; set; }

    /// <summary>The size up to which the queues accept an entry. Full queues must still accept the entries that drain them.</summary>
    public static long LimitFor(EntryHead head, MeshContext mesh)
    {
        QueueKey? key = QueueKey.Of(head);
        bool isOwn = head.Kind == DocumentKind.Note || head.Owner == mesh.Self;
        bool isPayload = head.IsPrivate || head.Kind == DocumentKind.Part;
        return mesh.Settings.Documents.QueueBytes * (isOwn ? (isPayload ? 1 : 4) : isPayload && key?.To != mesh.Self ? 1 : 2);
    }

    public EntryHead? Find(QueueKey key) => table.Replica.Visible(PlaceOf(key)) is [var head, ..] ? head : null;

    public bool IsArriving(QueueKey key) => table.Arriving(PlaceOf(key)).Count > 0;

    /// <summary>Whether the sender has deleted a message. The store remembers that for good, at almost no cost.</summary>
    public bool IsDeleted(QueueKey key) =>
        table.Replica.Origins.HasEnded(key.From, key.Id.Origin) || table.Entries.At(PlaceOf(key)).Any(head => head.IsDeleted);

    /// <exception cref="MeshException">The disk cannot be read at the moment.</exception>
    public RawJson Read(EntryHead head) => table.Open(head) is { IsArriving: false } opened
        ? opened.Value
        : throw new MeshException(MeshErrors.Busy, "a part of a durable message is damaged on this disk, and is being fetched again");

    /// <summary>The outcome in a receipt, or in the marker that has replaced a failed message; null if there is none.</summary>
    /// <inheritdoc cref="Read" path="/exception" />
    public string? OutcomeOf(QueueKey key) => Find(key) is not { IsPrivate: false } head ? null
        : Read(head).TryGetString(out string? code) && code is Handled or MeshErrors.Expired or MeshErrors.NoState ? code
        : MeshErrors.BadContent;

    /// <summary>Writes a document, and calls back with null once it is on the disk, or with the error.</summary>
    public void Write(QueueKey key, RawJson value, Grants? readers, Action<MeshProtocol.Refused?> then) => Try(then, () =>
    {
        DhtKey stored = key.In(Network);
        writes.Write(
            new(stored) { Expires = key.Id.RetainedUntil }, stored.Label, $"durable message {key.Id}", value, readers,
            answer => then(answer as MeshProtocol.Refused));
    });

    public void Delete(QueueKey key, Action<MeshProtocol.Refused?> then) =>
        Try(then, () => writers.Removals.Delete($"durable message {key.Id}", key.In(Network), table.Entries.At(PlaceOf(key)), with: [], then));

    /// <summary>The delay until a time, capped because the wall clock may be adjusted meanwhile.</summary>
    public TimeSpan Until(long time) => TimeSpan.FromMilliseconds(Math.Clamp(time - Now, 1, 60_000));

    /// <summary>Defers an action, because the table raises its events in the middle of a change.</summary>
    public void Next(Action then) => context.Clock.Next(UnlessStopped(then));

    public void After(object key, TimeSpan delay, Action then)
    {
        if (!IsStopped)
            context.Clock.Once(key, delay, UnlessStopped(then));
    }

    private static void Try(Action<MeshProtocol.Refused?> then, Action write)
    {
        try
        {
            write();
        }
        catch (MeshException error)
        {
            then(new(error.Code, error.Message));
        }
    }

    private Action UnlessStopped(Action action) => () =>
    {
        if (!IsStopped)
            action();
    };

    private ulong PlaceOf(QueueKey key) => EntryHead.PlaceOf(key.In(Network));
}
