using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Documents;

/// <summary>Decides which announced versions to fetch, and validates and stores the entries that other members send.</summary>
/// <param name="context">Checks signatures, counts, and gets a warning at most once an hour when the store is full.</param>
/// <param name="pending">Is notified of the versions that other members have.</param>
/// <param name="refused">Remembers the refused versions.</param>
/// <param name="custody">Knows which private documents belong here.</param>
/// <param name="isUnwanted">Whether this peer would drop an entry anyway.</param>
/// <param name="isDiskBehind">Whether only deletions are accepted until the disk has caught up.</param>
internal sealed class DocumentIntake(
    StorageContext context, DocumentTable table, PendingEntries pending, RefusedEntries refused, Custody custody, Func<EntryHead, bool> isUnwanted,
    Func<bool> isDiskBehind)
{
    private const int MinParallelEntries = 8;

    private static readonly ParallelOptions Verifying = new() { MaxDegreeOfParallelism = Math.Min(Environment.ProcessorCount, 4) };

    // A disk that is behind for longer has probably failed, and deletions must not wait for it.
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(10), FullWarningInterval = TimeSpan.FromHours(1);

    private readonly SortedSet<ulong> _incomplete = [];
    private MonotonicTime _lastFullWarning = MonotonicTime.MinValue;
    private MonotonicTime? _behindSince;

    /// <summary>Raised for a private version that replaces a public one, which some member still holds.</summary>
    public event Action<EntryHead>? PublicVersionLost;

    /// <summary>The rules that validate entries.</summary>
    public DocumentRules Rules { get; } = new(table.Network) { MaxValueBytes = (int)context.Mesh.Settings.Documents.ValueBytes };

    /// <summary>The places of the documents that lack parts.</summary>
    public IEnumerable<ulong> Incomplete => _incomplete;

    /// <summary>The free bytes of a full store; null if it has refused nothing.</summary>
    public long? Room => !refused.IsFull ? null : Capacity.FreeEntries > 0 ? Math.Max(0, Capacity.FreeBytes) : 0;

    // Causality orders the entries of a partner, so a date in the future does no harm.
    private DocumentRules AnyTime => field ??= Rules with { MaxAhead = TimeSpan.MaxValue };

    private Capacity Capacity => table.Replica.Capacity;

    private IActorClock Clock => context.Clock;

    /// <summary>Whether to fetch nothing until the disk has caught up. The pause begins with the first call that finds the disk behind.</summary>
    public bool MustPause()
    {
        if (!isDiskBehind())
        {
            _behindSince = null;
            return false;
        }

        _behindSince ??= Clock.Now;
        return Clock.Now - _behindSince < MaxPause;
    }

    /// <summary>Looks for stored documents that have lost parts.</summary>
    public void FindIncomplete() => _incomplete.UnionWith(table.Entries.All.Where(LacksParts).Select(head => head.Place));

    /// <summary>The places of the parts that the versions of a document lack, latest version first.</summary>
    public IEnumerable<(ulong Place, EntryHead Document)> MissingParts(ulong place) =>
        _incomplete.Contains(place) ? VersionsAt(place).Where(LacksParts).SelectMany(MissingPartsOf) : [];

    public bool WantsPart(ulong place, EntryHead document)
    {
        if (table.Entries.At(place).Count > 0)
            return false;
        if (!document.IsHeld && !table.Arriving(document.Place).Contains(document))
            return false;
        bool wasRefused = refused.Contains(place, id: 0) || refused.Contains(document.Place, document.Id);
        return !wasRefused && !IsRefusedByDisk(isDeletion: false);
    }

    /// <summary>Whether to fetch an announced version from a member.</summary>
    public bool Wants(VersionNotice version, PeerId from)
    {
        if (IsKnown(version.Place, version.Id) || refused.Contains(version.Place, version.Id, from) || IsRefusedByDisk(version.IsExempt))
            return false;
        if (refused.MayFit(version) && refused.MayFitInMemory(version))
            return true;
        OnRefused(RecordVerdict.Full);
        return false;
    }

    /// <summary>An answer for these versions had invalid entries. Other members may still have genuine ones.</summary>
    public void OnInvalid(IEnumerable<VersionNotice> versions, PeerId from)
    {
        foreach (VersionNotice version in versions.Where(version => version.Id != 0))
            refused.Add(version.Place, version.Id, from);
    }

    /// <summary>Stores the new entries of a message.</summary>
    public IntakeResult Take(PeerId from, DocumentMessage message)
    {
        IntakeResult result = new();
        EntryHead?[] heads = [.. message.Entries.Select(ReadWellFormed)];
        RecordProof?[] proofs = ProveInParallel(heads);
        foreach ((EntryHead? head, RecordProof? proof) in heads.Zip(proofs))
        {
            if (head is not null)
            {
                result.Add(head, Take(from, head, proof));
                continue;
            }

            context.Mesh.Counters.Drop(DropReason.DhtMalformed);
            result.Add(head: null, RecordVerdict.Forged);
        }

        if (result.Taken > 0)
            table.Abandon(static _ => false);
        _incomplete.RemoveWhere(place => table.Arriving(place).Count == 0 && !table.Entries.At(place).Any(LacksParts));
        return result;
    }

    // The result counts as unsigned until its signature is verified.
    private static EntryHead? ReadWellFormed(RawJson json)
    {
        if (!DocumentEntry.TryRead(json, out DocumentEntry? entry, out _))
            return null;
        var head = EntryHead.Of(new ProvenEntry(entry, RecordProof.Unsigned));
        return DocumentReplica.IsWellFormed(head, entry.Key) ? head : null;
    }

    private static bool HasVersion(IReadOnlyList<EntryHead> versions, ulong id) => versions.Count > 0 && versions.Any(head => head.Id == id);

    private IEnumerable<(ulong Place, EntryHead Document)> MissingPartsOf(EntryHead document)
    {
        if (table.Cache.Find(document) is not { } found)
            return [];
        IEnumerable<ulong> parts = DocumentParts.PlacesOf(found.Entry.Key, document.Time, document.Writer, document.Parts);
        return parts.Where(part => WantsPart(part, document)).Select(part => (part, document));
    }

    private IEnumerable<EntryHead> VersionsAt(ulong place) => table.Arriving(place).Concat(table.Entries.At(place));

    private bool LacksParts(EntryHead head) => head.Parts > 0 && table.PartsOf(head).Count() < head.Parts;

    private bool IsRefusedByDisk(bool isDeletion)
    {
        if (isDeletion || !isDiskBehind())
            return false;
        refused.OnDiskBehind();
        return true;
    }

    /// <summary>Verifies the entries that are likely to be stored. It blocks, so the results do not depend on the order of the threads.</summary>
    /// <returns>The proof for each head; null where it was not verified.</returns>
    private RecordProof?[] ProveInParallel(EntryHead?[] heads)
    {
        var proofs = new RecordProof?[heads.Length];
        bool mayRefuseAll = refused.IsFull || isDiskBehind();
        if (heads.Length < MinParallelEntries || mayRefuseAll || context.Mesh.Ports.Verifier is not EcdsaSignatureVerifier verifier)
            return proofs;
        int[] likely = [.. Enumerable.Range(0, heads.Length).Where(i => heads[i] is { } head && !IsKnown(head) && IsNewer(head))];
        Parallel.ForEach(likely, Verifying, i => proofs[i] = verifier.Prove(heads[i]!.Entry!.Entry));
        return proofs;
    }

    private bool IsKnown(EntryHead head) => IsKnown(head.Place, head.Id);

    // Each answer checks all versions that are still wanted, and most of their places are empty.
    private bool IsKnown(ulong place, ulong id) => HasVersion(table.Entries.At(place), id) || HasVersion(table.Arriving(place), id);

    private bool IsNewer(EntryHead head) => !isUnwanted(head) && IsKeptHere(head) && table.Replica.Replaces(head) is not null;

    // A signature without a proof is verified last, because most entries that are refused need no check.
    private RecordVerdict Take(PeerId from, EntryHead head, RecordProof? proof)
    {
        pending.OnShared(table.Entries.At(head.Place).Where(held => held.Id == head.Id));
        if (IsKnown(head))
            return RecordVerdict.Same;
        if (IsRefusedByDisk(head.IsDeletion))
            return RecordVerdict.Full;
        if (!IsNewer(head))
            return OnOlder(head);
        if (!table.Wants(head))
            return RecordVerdict.Expired;      // not wanted at present, so it is not remembered
        DocumentEntry entry = head.Entry!.Entry;
        head.Entry = new(entry, proof ?? context.Mesh.Ports.Verifier.Prove(entry));
        RecordVerdict verdict = AnyTime.Judge(head.Entry, held: null, Clock.UtcNow);
        if (verdict == RecordVerdict.Accept && !IsPermitted(from, head))
            verdict = RecordVerdict.NotOwner;
        if (verdict == RecordVerdict.Accept && !refused.FitsInMemory(head))
            return OnOutOfMemory(head);
        if (verdict == RecordVerdict.Accept)
            verdict = table.Take(head, Clock.Now);
        if (verdict == RecordVerdict.Accept && head.Parts > 0)
            _incomplete.Add(head.Place);
        if (verdict == RecordVerdict.Full)
            OnFull(head);
        if (verdict != RecordVerdict.Accept)
            OnRefused(verdict);
        return verdict;
    }

    private bool IsKeptHere(EntryHead head) => !context.Bucket.KeepsOnlyQueues || OfferedEntries.IsForQueues(head);

    // A managed network has never had durable messages among its documents.
    private bool IsPermitted(PeerId from, EntryHead head) =>
        context.Access is not { } access || (!head.IsQueued && access.Accepts(from, head.Entry!, HasKeyFor(head)));

    private bool HasKeyFor(EntryHead head) => !head.HasContent || table.Encryption.OpenForMembers(head.Entry!.Entry) is not null;

    private RecordVerdict OnOlder(EntryHead head)
    {
        refused.AddOlder(head);
        bool isLivePublic = head is { Kind: DocumentKind.Document, IsPrivate: false, IsDeleted: false } && !table.Replica.Origins.IsDead(head);
        if (isLivePublic && table.Entries.At(head.Place).FirstOrDefault(Custody.Covers) is { } hidden)
        {
            bool isNewlyOffered = custody.MarkFormerlyPublic(head.Place);
            if (isNewlyOffered)
                PublicVersionLost?.Invoke(hidden);
        }

        return RecordVerdict.Older;
    }

    private void OnFull(EntryHead head)
    {
        refused.OnFull(head);
        RefuseDocumentOf(head);
    }

    private RecordVerdict OnOutOfMemory(EntryHead head)
    {
        refused.Add(head.Place, head.Kind == DocumentKind.Part ? 0 : head.Id);
        RefuseDocumentOf(head);
        OnRefused(RecordVerdict.Full);
        return RecordVerdict.Full;
    }

    // The other parts of its document would be refused too.
    private void RefuseDocumentOf(EntryHead head)
    {
        if (table.ArrivingWith(head) is { } document)
            refused.Add(document.Place, document.Id);
    }

    private void OnRefused(RecordVerdict verdict)
    {
        context.Mesh.Counters.Documents.Refuse(verdict);
        bool isStoreFull = verdict == RecordVerdict.Full && !refused.IsWaitingForMemory;      // a shortage of memory has its own warning
        if (!isStoreFull || Clock.Now - _lastFullWarning < FullWarningInterval)
            return;
        _lastFullWarning = Clock.Now;
        MeshLog.DocumentsFull.To(context.Log);
    }
}

/// <summary>The result of storing the entries of a message.</summary>
internal sealed class IntakeResult
{
    public int Taken { get; private set; }

    /// <summary>The entries that were stored already, or have been replaced.</summary>
    public int Known { get; private set; }

    /// <summary>The entries that were malformed, forged or too large.</summary>
    public int Invalid { get; private set; }

    /// <summary>The well-formed entries that are not stored.</summary>
    public List<EntryHead> Refused { get; } = [];

    /// <summary>The documents that now wait for their parts.</summary>
    public List<EntryHead> Arriving { get; } = [];

    public void Add(EntryHead? head, RecordVerdict verdict)
    {
        Taken += verdict == RecordVerdict.Accept ? 1 : 0;
        Known += verdict is RecordVerdict.Same or RecordVerdict.Older ? 1 : 0;
        Invalid += verdict is RecordVerdict.Forged or RecordVerdict.NotOwner or RecordVerdict.ForeignNetwork or RecordVerdict.TooLarge ? 1 : 0;
        if (head is not null && !verdict.IsHeld())
            Refused.Add(head);
        else if (head is { IsHeld: false, Parts: > 0 } && verdict == RecordVerdict.Accept)
            Arriving.Add(head);
    }
}
