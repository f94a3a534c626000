using PeerPigeon.Actors.Internal.Features.Documents;
using PeerPigeon.Actors.Internal.Features.Durable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Compatibility.V030;

/// <summary>Reads and writes durable messages as the documents of version 0.3.0 (docs/protocol.md, "Durable messages as documents").</summary>
internal sealed class QueueStore(StorageContext context, DocumentTable table, Writers writers, DocumentWrites writes)
{
    /// <summary>The outcome of a message that was handled. Every other outcome is an error code.</summary>
    public const string Handled = "ok";

    public static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(10);

    public StorageContext Context => context;

    public NetworkName Network => table.Network;

    public PeerId Self => context.Mesh.Self.ToLowerCase();

    public long Now => writers.Run.Now;

    /// <summary>Whether entries of other members may have been refused for lack of room.</summary>
    public bool IsFull => table.Entries.QueueBytes >= context.Mesh.Settings.Documents.QueueBytes;

    /// <summary>Whether this peer has been the sender or the addressee of such a document in this run.</summary>
    public bool IsUsed { get; set; }

    /// <summary>The messages and receipts that are here.</summary>
    public IEnumerable<QueueKey> Keys => table.Entries.QueueBytes == 0 ? [] : [.. table.Entries.All.Select(QueueKey.Of).OfType<QueueKey>()];

    public EntryHead? Find(QueueKey key) => table.Replica.Visible(PlaceOf(key)) is [var head, ..] ? head : null;

    public bool IsArriving(QueueKey key) => table.Arriving(PlaceOf(key)).Count > 0;

    /// <summary>Whether the sender has deleted a message. The store remembers that for good, at almost no cost.</summary>
    public bool IsDeleted(QueueKey key) =>
        table.Replica.Origins.HasEnded(key.From, key.Id.Origin) || table.Entries.At(PlaceOf(key)).Any(head => head.IsDeleted);

    /// <exception cref="MeshException">The disk cannot be read at the moment.</exception>
    public RawJson Read(EntryHead head) => table.Open(head) is { IsArriving: false } opened
        ? opened.Value
        : throw new MeshException(MeshErrors.Busy, "a part of a durable message is damaged on this disk, and is being fetched again");

    /// <summary>The public key of a message's sender or, for an own message, of its addressee.</summary>
    public string? OtherKeyOf(QueueKey key, EntryHead head) =>
        key.From == Self ? table.Open(head)?.Grants?.Keys.GetValueOrDefault(key.To) : table.Cache.Load(head).Entry.Signature?.Key;

    public static string CodeOf(QueueState state) =>
        state == QueueState.Handled ? Handled : state is QueueState.Expired or QueueState.Cancelled ? MeshErrors.Expired : MeshErrors.BadContent;

    public static Outcome OutcomeOf(string code) => code switch
    {
        Handled => new(QueueState.Handled, Attempts: 1),
        MeshErrors.Expired => new(QueueState.Expired),
        MeshErrors.NoState => new(QueueState.Rejected, Cause: RejectionCause.NoState),
        _ => new(QueueState.Rejected, Reason: "the addressee's log has the details", Cause: RejectionCause.Content),
    };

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
            new(stored) { Expires = key.Id.RetainedUntil, Origin = readers is null ? null : key.Id.Origin }, stored.Label,
            $"durable message {key.Id}", value, readers,
            answer => then(answer as MeshProtocol.Refused));
    });

    public void Delete(QueueKey key, Action<MeshProtocol.Refused?> then) =>
        Try(then, () => writers.Removals.Delete($"durable message {key.Id}", key.In(Network), table.Entries.At(PlaceOf(key)), with: [], then));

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

    private ulong PlaceOf(QueueKey key) => EntryHead.PlaceOf(key.In(Network));
}
