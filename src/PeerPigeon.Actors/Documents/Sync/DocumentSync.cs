using System.Collections.Immutable;
using System.Globalization;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Migrations;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Replicates the documents of one bucket: connects the table to the partners and the confirmations.</summary>
internal sealed class DocumentSync : ISyncHost
{
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromHours(4), ReviewDelay = TimeSpan.FromMilliseconds(200);

    private readonly StorageContext _context;
    private readonly DocumentTable _table;
    private readonly PendingEntries _pending;
    private readonly Writers _writers;
    private readonly BlockedOwners _blocked;
    private readonly DeletionHorizon _horizon;
    private readonly ClockWarnings _clocks;
    private readonly UnreliableMembers _unreliable;
    private readonly Custody _custody;
    private readonly RefusedEntries _refused;
    private readonly DocumentIntake _intake;
    private readonly Partners _partners;
    private readonly PartnerSelection _selection;
    private readonly CopyQueries _queries;
    private readonly PendingChecks _pendingChecks;
    private readonly SurplusCopies _surplus;
    private readonly CatchUpSources _sources;
    private readonly ReaderRepair _readers;
    private PeerId? _receivingFrom;
    private LinkTable _links = LinkTable.Empty;
    private bool _isReviewDue, _isLoaded;

    public DocumentSync(
        StorageContext context, DocumentTable table, PendingEntries pending, Writers writers, DocumentWrites writes, CatchUp catchUp,
        BlockedOwners blocked, DeletionHorizon horizon, AgreedTime agreed, ISyncedStore store)
    {
        _context = context;
        _table = table;
        _pending = pending;
        _writers = writers;
        CatchUp = catchUp;
        _blocked = blocked;
        _horizon = horizon;
        MeshContext mesh = context.Mesh;
        IActorClock clock = context.Clock;
        WithheldVersions withheld = new(table);
        _clocks = new(mesh, context.Log, clock);

        // Which entries this peer accepts.
        _unreliable = new(context.Memory, ReviewSoon);
        _custody = new(context, table, _unreliable);
        _refused = new(table, store.IsDiskBehind, clock);
        _queries = new(context, table, pending, agreed, this);
        _intake = new(context, table, pending, _refused, _custody, store.IsUnwanted, store.IsDiskBehind);

        // The exchanges with other members.
        OfferedEntries offered = new(table, withheld, _custody);
        SyncComponents components = new(context, table, offered, withheld, _intake, new ChangeLog(table.Entries), pending, Send);
        _partners = new(components, this);
        _selection = new(context, _unreliable, _custody);
        _pendingChecks = new(pending, offered, _queries, clock);
        _surplus = new(context, table, _custody, _queries, _partners, store.DropQuietly);
        _sources = new(context, table, catchUp, _custody, _partners, _partners.CompareOnce);
        Confirmations = new(context, table, pending, _queries, _custody);
        LastCopies = new(context, table, pending, _partners, offered, _queries);
        _partners.Removing += LastCopies.OnPartnerGone;
        Lookups = new(context, table, _custody, this, _partners.CompareOnce);
        _readers = new(table, withheld, writes, store.Write, OnReleased);

        table.Replica.Changed += OnChanged;
        table.Replica.Changed += new CompatibilityCopies(mesh, table, writers, clock).OnChanged;
        _refused.MemoryRefused += () => context.Bucket.State.LacksMemory = true;
        table.Replica.Changed += _refused.OnChanged;
        _custody.Changed += ReviewSoon;
        _custody.Entitled += member => _partners.Find(member)?.Outgoing?.Reset();
        _intake.PublicVersionLost += head => _partners.Announce(head, source: null);
        table.Replica.Dropped += _ => _refused.CheckSoon();
        _refused.BecamePartial += OnStatusChanged;
        _refused.RoomAppeared += Resync;
    }

    /// <summary>Raised with the wall clock that a member reports during a comparison.</summary>
    public event Action<PeerId, long>? ClockReported;

    /// <summary>Raised when this peer has fetched all that it accepts of a member, and with its own id when it has caught up.</summary>
    public event Action<PeerId>? Compared;

    public CatchUp CatchUp { get; }

    public WriteConfirmations Confirmations { get; }

    public LastCopies LastCopies { get; }

    public PrivateLookups Lookups { get; }

    /// <inheritdoc cref="DocumentIntake.Rules" />
    public DocumentRules Rules => _intake.Rules;

    /// <summary>Whether this peer knows that it lacks entries, because it had no room for them or has lost them since it compared.</summary>
    public bool LacksEntries => _refused.IsFull || _refused.IsWaitingForDisk || CatchUp is { State: CatchUpState.Compared, HasCompared: false };

    ImmutableArray<ulong> ISyncHost.Blocked => _blocked.Prefixes;

    private bool IsPartial => _refused.IsPartial || !_blocked.Prefixes.IsEmpty;

    /// <summary>The entries of earlier runs are in the table.</summary>
    public void OnLoaded()
    {
        _isLoaded = true;
        _intake.FindIncomplete();
        _sources.OnLoaded();
        _context.Clock.Next(() => CompatibilityNotes.Cancel(_context, _table, _writers));
        CatchUp.Reached += OnCaughtUp;
        _context.Clock.Every(nameof(Probe), ProbeInterval * (1 + (_context.Random.NextDouble() / 8)), Probe);
    }

    /// <summary>Publishes local writes after they were added to the table.</summary>
    public void OnWritten(IReadOnlyList<EntryHead> heads)
    {
        foreach (EntryHead head in heads.Where(head => head.Kind != DocumentKind.Note))
            OnPending(head);
    }

    /// <summary>Marks a version as not yet replicated to any other member.</summary>
    public void OnPending(EntryHead head)
    {
        _pending.Add(head);
        if (!CatchUp.HasCompared)
            _readers.Withhold(head);
    }

    /// <summary>The members or links have changed, or time has passed.</summary>
    public void OnMembers(bool isAnyNew)
    {
        bool hasNewLinks = !ReferenceEquals(_links, _context.Memory.Links);
        _links = _context.Memory.Links;
        _unreliable.Forget((_, isSilent) => isSilent && hasNewLinks && isAnyNew);
        _partners.OnMembers();
        LastCopies.Review();
        if (hasNewLinks || !CatchUp.HasCompared)
            ReviewSoon();
        else if (!_context.Clock.IsRunning(nameof(Review)))
            _context.Clock.Once(nameof(Review), ReviewDelay, Review);
        if (hasNewLinks && isAnyNew)
            _sources.OnNewPath();
    }

    /// <summary>Waits for copies of this peer's writes. If its private documents need more custodians for that, they keep them.</summary>
    public void AwaitCopies(int members, TimeSpan within, Action<object> reply)
    {
        PeerId self = _context.Mesh.Self;
        int copies = Math.Min(members, Custody.MaxCopies);
        if (_custody.Holds(self) && copies > _custody.CopiesOf(self))
        {
            DhtKey key = DhtKey.Owned(_table.Network, self, Custody.CopiesLabel);
            string item = copies.ToString(CultureInfo.InvariantCulture);
            EntryHead note = _writers.MakeNote(key, RawJson.From(1), Math.Max(_writers.Run.Now, 0), item);
            _writers.Entries.Write(Custody.CopiesLabel, [note], deleted: [], static _ => { });
        }

        Confirmations.Begin(reply, members, within);
    }

    /// <summary>Asks a member whether it has the versions in some places on its disk, and calls back with the answer.</summary>
    public void ConfirmAt(PeerId member, ulong[] places, Action<bool> then) => _queries.AskAll(member, places, isDiskNeeded: true, (confirmed, _) =>
    {
        // The member may have replaced the unconfirmed versions. The next attempt then asks for their successors.
        ulong[] missing = [.. places.Except(confirmed)];
        _partners.Find(member)?.Incoming?.Fetch(missing);
        then(missing.Length == 0);
    });

    /// <summary>Compares with all partners again, because this peer now accepts other versions than before.</summary>
    public void Resync()
    {
        _refused.Clear();
        _partners.CompareAll();
        OnStatusChanged();
    }

    /// <summary>An entry was lost from the disk.</summary>
    public void OnLost()
    {
        CatchUp.OnLost();
        _sources.Reset();
        _queries.OnLost();
        _context.Clock.Once(nameof(OnLost), ReviewDelay, () =>
        {
            _intake.FindIncomplete();
            Resync();
        });
    }

    /// <summary>Handles a message that a member sent directly to this peer.</summary>
    public void OnMessage(PeerId from, DocumentMessage message)
    {
        if (message is { Step: DocumentStep.Fetched, IsPacked: true, Entries: var entries })
        {
            // The fetch is repeated after its timeout, and then asks for the values as they are stored.
            if (_table.Encryption.Packing?.TryRestore(ref entries) != true)
            {
                _context.Transport.RefusePacked(from);
                return;
            }

            message = message with { Entries = entries };
        }

        if (message.Now is { } now)
        {
            // A reading that has waited in queues would look like a slow clock.
            if (!_context.Transport.IsCongested)
                _clocks.Compare(from, now);
            ClockReported?.Invoke(from, now);
        }

        if (message.Forgotten is { } forgotten && _context.Access?.MayWrite(from) != false)
            OnHorizonReported(forgotten);
        _unreliable.OnActivity(from, message.Step is DocumentStep.Compared or DocumentStep.Changes ? message.IsPartial : null);
        if (message.Step == DocumentStep.Fetch)
            Confirmations.OnFetched();
        switch (message.Step)
        {
            case DocumentStep.Confirm or DocumentStep.Confirmed: _queries.On(from, message); break;
            case DocumentStep.Find or DocumentStep.Found: Lookups.On(from, message); break;
            default: _partners.On(from, message); break;
        }
    }

    public void End(MeshProtocol.Refused refused)
    {
        _partners.End();
        _sources.End();
        CatchUp.End(refused);
        Confirmations.End(refused);
        LastCopies.End();
        Lookups.End(refused);
    }

    public void Send(PeerId to, DocumentMessage message)
    {
        // Entries whose bucket has no name here may be of any bucket.
        if (_context.Access?.BothRead(to) == false && (_context.Bucket.Name is not null || _table.Entries.Count > 0))
            return;
        bool isStart = message is { Step: DocumentStep.Compare or DocumentStep.Compared, Epoch: not null };
        _context.Transport.Send(to, message with
        {
            Bucket = _context.Bucket.Id,
            BucketName = _context.Access is null ? null : _context.Bucket.Name?.Value,
            Now = isStart ? _writers.Run.Now : null,
            Forgotten = isStart && _horizon.Forgotten > 0 && !_refused.IsFull ? _horizon.Forgotten : null,
            IsSettled = message.IsSettled || (message is { Step: DocumentStep.Compare, Interest: not null } && CatchUp.HasCompared),
            IsPartial = message.Step is DocumentStep.Compared or DocumentStep.Changes && IsPartial,
        });
    }

    // The requester already has the versions that this peer is still fetching from it.
    DocumentMessage ISyncHost.Describe(DocumentMessage request, DocumentMessage answer, PeerId requester) => answer with
    {
        IsSettled = _sources.IsSettled() && !_partners.IsBehindOthersThan(requester), IsPartial = IsPartial,
        IsQueuesOnly = _context.Bucket.KeepsOnlyQueues, HasPending = _pending.Count > 0,
        Peers = !request.IsSettled && _context.Transport.Network.KnowsAll ? [.. _custody.CustodiansOf(requester)] : [],
    };

    public IntakeResult Take(PeerId from, DocumentMessage message)
    {
        _receivingFrom = from;
        IntakeResult result = _intake.Take(from, message);
        _receivingFrom = null;
        if (result.Taken > 0)
            CatchUp.OnProgress();
        return result;
    }

    void ISyncHost.OnCompared(PeerId member, DocumentMessage firstAnswer)
    {
        // Entries were refused until the disk has caught up or memory is free, and then this peer compares again.
        if (_refused.IsWaitingForDisk || _refused.IsWaitingForMemory)
            return;
        _context.Bucket.State.LacksMemory = false;
        _sources.OnCompared(member, firstAnswer, _refused.IsFull);
        Compared?.Invoke(member);
        if (CatchUp.HasCompared)
            _readers.RepairAll();
    }

    void ISyncHost.OnIdle(Partner partner) => _pendingChecks.OnIdle(partner);

    void ISyncHost.OnUnreachable(PeerId member, bool isLasting)
    {
        if (isLasting && _context.Transport.Network.Links.Count > 0)
            _unreliable.OnSilent(member);
        _sources.OnUnreachable(member);
    }

    private void OnHorizonReported(long forgotten)
    {
        int discarded = _horizon.OnReported(forgotten);
        if (discarded == 0)
            return;
        MeshLog.DocumentsOutdated.To(_context.Log, discarded);
        OnLost();
    }

    // The last step may have been the completion of the member list, and not a comparison.
    private void OnCaughtUp() => _context.Clock.Next(() =>
    {
        if (!CatchUp.HasCompared)
            return;
        _readers.RepairAll();
        Compared?.Invoke(_context.Mesh.Self);
    });

    private void OnStatusChanged()
    {
        _partners.OnStatusChanged();
        ReviewSoon();
    }

    private void ReviewSoon()
    {
        if (_isReviewDue || !_isLoaded)
            return;
        _isReviewDue = true;
        _context.Clock.Next(Review);
    }

    private void Review()
    {
        _isReviewDue = false;
        _custody.Review();
        _partners.SetInterests(_selection.Choose(IsPartial));
        _sources.Review();
        _surplus.Review();
    }

    // A comparison with another keeper also finds entries that all partners withhold.
    private void Probe()
    {
        _unreliable.Forget((member, _) => _partners.Find(member) is null);
        _partners.ProbeAll();
        Review();
        Keeper[] others = [.. _context.Memory.Keepers.Values.Where(keeper => !keeper.IsLeaf && _partners.Find(keeper.Id) is null)];
        if (others.Length > 0 && !IsPartial && _context.Mesh.Settings.NodeType != NodeType.Leaf)
            _partners.CompareOnce(others[_context.Random.Next(others.Length)].Id);
    }

    // Treat it as a new write, because a running comparison has not offered it.
    private void OnReleased(EntryHead head)
    {
        _pending.Add(head);
        _partners.Announce(head, source: null);
    }

    // The repair is deferred, because it writes and the table is in the middle of a change.
    private void OnChanged(IReadOnlyList<EntryHead> before, IReadOnlyList<EntryHead> versions)
    {
        if (_isLoaded)
        {
            foreach (EntryHead added in versions.Where(head => !before.Contains(head)))
                _partners.Announce(added, _receivingFrom);
        }

        if (versions is [{ Owner: { } owner } first, _, ..] && versions.Any(Custody.Covers) && _context.Mesh.Ports.Key?.Id.SameBytes(owner) == true)
        {
            _readers.MarkForCheck(first.Place);
            if (CatchUp.HasCompared)
                _context.Clock.Next(_readers.RepairAll);
        }
    }
}
