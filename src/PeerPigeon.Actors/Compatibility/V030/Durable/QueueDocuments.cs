using PeerPigeon.Actors.Internal.Base.Queues;
using PeerPigeon.Actors.Internal.Features.Documents;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Compatibility.V030.QueueDocumentProtocol;

namespace PeerPigeon.Actors.Compatibility.V030;

/// <summary>Serves the requests of <see cref="QueueStore"/> on the storage actor, and reports changes to it.</summary>
/// <param name="bucket">The default bucket.</param>
/// <param name="report">Sends an event to the durable actor.</param>
internal sealed class QueueDocuments(BucketStore bucket, Action<IEvent> report)
{
    private bool _isUsed;

    private DocumentTable Table => bucket.Table;

    private NetworkName Network => bucket.Network;

    private MeshContext Mesh => bucket.Context.Mesh;

    /// <summary>Reports the loaded messages, because the durable actor may have started without them, and then every change.</summary>
    public void Start()
    {
        foreach (QueueKey key in FindKeys())
            ReportChange(key);
        Table.DocumentChanged += (before, after) =>
        {
            if ((after ?? before) is { } head && QueueKey.Of(head) is { } key && key.Involves(Mesh.Self))
                ReportChange(key.Message);
        };
        bucket.Sync.ClockReported += (member, time) => ReportIfUsed(new MemberClock(Network, member, time));
        bucket.Sync.Compared += member => ReportIfUsed(new MemberCompared(Network, member));
    }

    public void Execute(Request request)
    {
        try
        {
            switch (request.Operation)
            {
                case ListAll: request.Reply(FindKeys().Select(TryDescribe).OfType<Snapshot>().ToArray()); break;
                case Inspect m: request.Reply(Describe(m.Key) with { Content = m.WithContent ? ReadContent(m.Key) : null }); break;
                case Put m: Write(m, request.Reply); break;
                case Erase m: Delete(m.Key, request.Reply); break;
                case FindWriter m: request.Reply(bucket.Writes.FindPublicKey(m.Writer)); break;
                case Compare m:
                    bucket.Sync.CompareLater(m.Member);
                    request.Reply(null);
                    break;
                default: request.Reply(null); break;
            }
        }
        catch (MeshException error)
        {
            request.Fail(error);
        }
    }

    private void ReportChange(QueueKey key)
    {
        _isUsed = true;
        report(new KeyChanged(Network, key));
    }

    private void ReportIfUsed(IEvent change)
    {
        if (_isUsed)
            report(change);
    }

    private IEnumerable<QueueKey> FindKeys() => Table.Entries.QueueBytes == 0 ? [] : Table.Entries.All.Select(QueueKey.Of).OfType<QueueKey>()
        .Where(key => key.Involves(Mesh.Self)).Select(key => key.Message).Distinct().OrderBy(key => key.Id, DurableId.BySequence);

    // One message that cannot be read at the moment must not hold up the others. The event makes the durable actor ask for it again.
    private Snapshot? TryDescribe(QueueKey key)
    {
        try
        {
            return Describe(key);
        }
        catch (MeshException)
        {
            bucket.Context.Clock.Next(() => ReportChange(key));
            return null;
        }
    }

    private Snapshot Describe(QueueKey key)
    {
        ulong place = PlaceOf(key);
        EntryHead? message = Find(key);
        EntryHead? receipt = Find(key.Receipt);
        bool isDeleted = Table.Replica.Origins.HasEnded(key.From, key.Id.Origin) || Table.Entries.At(place).Any(head => head.IsDeleted);
        return new(key)
        {
            HasContent = message is { IsPrivate: true },
            Failure = OutcomeOf(message),
            IsArriving = Table.Arriving(place).Count > 0,
            IsDeleted = isDeleted,
            HasReceipt = receipt is not null,
            Receipt = isDeleted ? QueueStore.Handled : OutcomeOf(receipt),
            IsStoreFull = Table.Entries.QueueBytes >= Mesh.Settings.Durable.QueueBytes,
        };
    }

    private Content? ReadContent(QueueKey key)
    {
        if (Find(key) is not { IsPrivate: true } head)
            return null;
        OpenedEntry opened = Open(head);
        bool isOwn = key.From.SameBytes(Mesh.Self);
        string? otherKey = isOwn ? opened.Grants?.Keys.GetValueOrDefault(key.To) : Table.Cache.Load(head).Entry.Signature?.Key;
        if (otherKey is null || DurableEnvelope.Read(opened.Value) is not { } envelope)
            return null;
        return new(envelope, otherKey, [.. envelope.After.Select(id => Describe(key with { Id = id }))]);
    }

    private string? OutcomeOf(EntryHead? head)
    {
        if (head is not { IsPrivate: false })
            return null;
        return Open(head).Value.TryGetString(out string? code) && code is QueueStore.Handled or MeshErrors.Expired or MeshErrors.NoState
            ? code
            : MeshErrors.BadContent;
    }

    private OpenedEntry Open(EntryHead head) => Table.Open(head) is { IsArriving: false } opened
        ? opened
        : throw new MeshException(MeshErrors.Busy, "a part of a durable message is damaged on this disk, and is being fetched again");

    private void Write(Put put, Action<MeshProtocol.Refused?> then)
    {
        DurableId id = put.Key.Id;
        DhtKey stored = put.Key.In(Network);
        VersionRequest version = new(stored) { Expires = id.RetainedUntil, Origin = put.Readers is null ? null : id.Origin };
        bucket.Writes.Write(version, stored.Label, $"durable message {id}", put.Value, put.Readers, answer => then(answer as MeshProtocol.Refused));
    }

    private void Delete(QueueKey key, Action<MeshProtocol.Refused?> then) =>
        bucket.Writers.Removals.Delete($"durable message {key.Id}", key.In(Network), Table.Entries.At(PlaceOf(key)), with: [], then);

    private EntryHead? Find(QueueKey key) => Table.Replica.Visible(PlaceOf(key)) is [var head, ..] ? head : null;

    private ulong PlaceOf(QueueKey key) => EntryHead.PlaceOf(key.In(Network));
}
