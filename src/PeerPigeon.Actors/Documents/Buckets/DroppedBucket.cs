using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Erases a stored bucket that is no longer kept, but only after a keeper has its entries on disk. This may be the only copy.</summary>
/// <remarks>No single keeper may hold all private documents of other owners, so those are handed over last, and delay nothing else.</remarks>
/// <param name="sync">Asks other members for confirmations.</param>
internal sealed class DroppedBucket(StorageContext context, DocumentTable table, DocumentSync sync)
{
    private static readonly TimeSpan FirstRetry = TimeSpan.FromSeconds(5), MaxRetry = TimeSpan.FromHours(1), Timeout = TimeSpan.FromSeconds(30);

    private bool _isConfirming, _hasOnlyPrivate;

    /// <summary>Raised when a bucket that was replicating has been erased.</summary>
    public event Action? HandOverEnded;

    /// <summary>Whether the bucket is still stored, and replicates until its entries are confirmed.</summary>
    public bool IsHandingOver { get; private set; }

    /// <summary>The entries that erasing removes.</summary>
    public IEnumerable<EntryHead> Entries => table.Entries.All.Where(head => !Stays(head));

    /// <summary>Erases the loaded bucket, or starts to hand it over.</summary>
    public void Begin()
    {
        IsHandingOver = Entries.Any(head => head.Kind != DocumentKind.Note);
        if (IsHandingOver)
            MeshLog.BucketHandedOver.To(context.Log, context.Bucket);
        else
            Erase();
    }

    /// <summary>Asks for the confirmation, because this peer has compared the bucket with a keeper.</summary>
    public void OnCompared() => Confirm(FirstRetry);

    /// <summary>Whether to refuse an entry. A confirmation covers the versions that have replaced those here, so those are still needed.</summary>
    public bool Refuses(EntryHead head)
    {
        if (Stays(head))
            return false;
        if (!IsHandingOver)
            return true;
        bool mayReplaceStored = head.Kind is DocumentKind.Removal or DocumentKind.Part || table.Entries.At(head.Place).Count > 0;
        return !mayReplaceStored;
    }

    public void Erase()
    {
        bool wasHandingOver = IsHandingOver;
        IsHandingOver = false;
        context.Bucket.KeepsOnlyQueues = context.Bucket.IsDefault;
        context.Clock.Cancel(this);
        table.Abandon(head => !Stays(head));
        EntryHead[] erased = [.. Entries];
        Array.ForEach(erased, table.Replica.Drop);
        if (erased.Length > 0)
            MeshLog.BucketErased.To(context.Log, context.Bucket, erased.Length);
        if (wasHandingOver)
            HandOverEnded?.Invoke();
    }

    // Durable messages need their owners' removals, which record what has been handled.
    private bool Stays(EntryHead head) => context.Bucket.IsDefault
        && (head is { Kind: DocumentKind.Note } or { Kind: DocumentKind.Removal, IsOwned: true } || QueueKey.IsReserved(head.StoredLabel));

    private bool IsOthersPrivate(EntryHead head) => head.Owner is { } owner && !owner.SameBytes(context.Mesh.Self)
        && (head.Kind == DocumentKind.Part ? table.Entries.At(head.DocumentPlaceIn(table.Network)).Any(one => one.IsPrivate) : head.IsPrivate);

    private bool IsPresent(PeerId owner) => context.Memory.Keepers.GetValueOrDefault(owner) is { HasDisk: true } keeper
        && (keeper.KeepsDefault || !context.Bucket.IsDefault);

    private void EraseConfirmed()
    {
        _hasOnlyPrivate = true;
        if (Entries.Any(IsOthersPrivate))
            Array.ForEach([.. Entries.Where(head => head.Kind != DocumentKind.Removal && !IsOthersPrivate(head))], table.Replica.Drop);
        Confirm(FirstRetry);
    }

    private void Confirm(TimeSpan retry)
    {
        if (!IsHandingOver || _isConfirming)
            return;
        _isConfirming = true;
        // Owners that are present confirm their own private documents. One that was restored from a backup may not have fetched them yet.
        ILookup<PeerId, ulong> byOwner = Entries.Where(head => _hasOnlyPrivate && IsOthersPrivate(head) && IsPresent(head.Owner!.Value))
            .ToLookup(head => head.Owner!.Value, head => head.Place);
        Queue<IGrouping<PeerId, ulong>> owners = new(byOwner);
        sync.Confirmations.Begin(answer => Continue(answer is StorageProtocol.Done), members: 1, Timeout, NeedsAnyKeeper);

        bool NeedsAnyKeeper(EntryHead head)
        {
            if (Stays(head))
                return false;
            return !IsOthersPrivate(head) || (_hasOnlyPrivate && !byOwner.Contains(head.Owner!.Value));
        }

        void Continue(bool isConfirmed)
        {
            if (isConfirmed && owners.TryDequeue(out IGrouping<PeerId, ulong>? places))
            {
                sync.ConfirmAt(places.Key, [.. places.Distinct()], Continue);
                return;
            }

            _isConfirming = false;
            if (isConfirmed)
                context.Clock.Next(_hasOnlyPrivate ? Erase : EraseConfirmed);
            else
                context.Clock.Once(this, retry, () => Confirm(Handshakes.Backoff(retry, doublings: 1, MaxRetry)));
        }
    }
}
