using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.StorageProtocol;

namespace PeerPigeon.Actors;

/// <summary>Replicates the documents of one network: coordinates gossip, comparisons and write confirmations.</summary>
internal sealed class DocumentSync : IComparisonHost
{
    private readonly StorageContext _context;
    private readonly DocumentTable _table;
    private readonly PendingEntries _pending;
    private readonly Writers _writers;
    private readonly BlockedOwners _blocked;
    private readonly Func<bool> _isDiskBehind;
    private readonly DocumentViews _views;
    private readonly DocumentIntake _intake;
    private readonly DocumentComparison _comparison;
    private readonly DocumentPublisher _publisher;
    private readonly ClockWarnings _clocks;
    private readonly LegacyMembers _legacy;
    private readonly ReaderRepair _readers;
    private bool _isStopped;

    public DocumentSync(
        StorageContext context, DocumentTable table, PendingEntries pending, Writers writers, DocumentWrites writes, CatchUp catchUp,
        BlockedOwners blocked, Func<EntryHead, bool> isUnwanted, Func<bool> isDiskBehind, Action<IWrite, Action<object>> enqueue)
    {
        (_context, _table, _pending, _writers, CatchUp, _blocked, _isDiskBehind) = (context, table, pending, writers, catchUp, blocked, isDiskBehind);
        (MeshContext mesh, IActorClock clock) = (context.Mesh, context.Clock);
        (_views, _clocks) = (new(table), new(mesh, context.Log, clock));
        _intake = new(mesh, table, pending, isUnwanted, _clocks, context.Log, clock);
        _comparison = new(table, _views, pending, this, clock, context.Random);
        Scheduler = new(context.Memory, _comparison, catchUp, mesh.Settings.Documents, clock, context.Random);
        Confirmations = new(
            table, pending, context.Memory, mesh.Ports.Documents is not MemoryDocumentStorage, Send, Scheduler.ScheduleWith, clock, context.Random);
        _publisher = new(context.Bucket, context.Networks, clock, Scheduler.Schedule);
        _legacy = new(mesh, table, context.Memory, _views.IsOffered, _publisher.Add, clock);
        _readers = new(table, _views, writes, enqueue, OnReleased);
        table.Replica.Changed += (_, after) => OnChanged(after);
    }

    /// <summary>Raised with the wall clock that a member reports during a comparison.</summary>
    public event Action<PeerId, long>? ClockReported;

    /// <summary>Raised when this peer has fetched all entries of a member that fit into its store.</summary>
    public event Action<PeerId>? Compared;

    public CatchUp CatchUp { get; }

    public ComparisonScheduler Scheduler { get; }

    public WriteConfirmations Confirmations { get; }

    /// <inheritdoc cref="DocumentIntake.Rules" />
    public DocumentRules Rules => _intake.Rules;

    /// <inheritdoc cref="LegacyMembers.AreAny" />
    public bool HasLegacyMembers => _legacy.AreAny;

    public LegacyMembers Legacy => _legacy;

    ImmutableArray<ulong> IComparisonHost.Blocked => _blocked.Prefixes;

    bool IComparisonHost.HasCompared => CatchUp.HasCompared;

    /// <summary>Publishes local writes after they were added to the table.</summary>
    public void OnWritten(IReadOnlyList<EntryHead> heads)
    {
        foreach (EntryHead head in heads.Where(head => head.Kind != DocumentKind.Note))
            OnPending(head);
        // Members fetch parts at their own pace.
        foreach (EntryHead head in heads.Where(head => head.Kind != DocumentKind.Part && _views.IsOffered(head)))
            _publisher.Add(head.Entry!.Entry);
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
        _legacy.Review(_writers);
        Scheduler.OnLinks();
        if (isAnyNew)
            Scheduler.Schedule();
    }

    /// <inheritdoc cref="LegacyMembers.EndCompatibility" />
    public void EndCompatibility(Action<object> end) => _legacy.EndCompatibility(_writers, end);

    /// <summary>An entry was lost from the disk.</summary>
    public void OnLost()
    {
        CatchUp.OnLost();
        Scheduler.Schedule();
    }

    /// <summary>Handles flooded entries. Each is signed by its writer, so the frame's signature is not checked.</summary>
    public void OnReceived(NetworkRouterProtocol.Heard received, RequestRateLimiter rateLimiter)
    {
        if (!DocumentMessage.TryRead(received.Frame.Content, out DocumentMessage? message, out _))
            _context.Mesh.Counters.Drop(DropReason.DhtMalformed);
        else if (rateLimiter.TryTake(received.Via, message.Entries.Length + message.More.Length, out _))
            _intake.Take(message);
        else
            _context.Mesh.Counters.Drop(DropReason.DhtBusy);
    }

    /// <summary>Handles a message that a member sent directly to this peer.</summary>
    public void OnMessage(PeerId from, DocumentMessage message)
    {
        if (message.Now is { } now)
        {
            _clocks.Compare(from, now);
            ClockReported?.Invoke(from, now);
        }

        if (message.Step is DocumentStep.Confirm or DocumentStep.Confirmed)
            Confirmations.On(from, message);
        else
            _comparison.On(from, message);
    }

    public void End(MeshProtocol.Refused refused)
    {
        _isStopped = true;
        Scheduler.End();
        CatchUp.End(refused);
        Confirmations.End(refused);
    }

    public void Send(PeerId to, DocumentMessage message)
    {
        long? now = message is { IsCausal: true, Step: DocumentStep.Branches or DocumentStep.Leaves } ? _writers.Run.Now : null;
        Unicast datagram = new(to, UnicastKind.Document, (message with { Now = now, Bucket = _context.Bucket.Id }).Encode());
        _context.Networks.Tell(new NetworkProtocol.ToRouter(_table.Home, datagram), ActorRefs.NoSender);
    }

    int IComparisonHost.Take(PeerId from, DocumentMessage message)
    {
        int taken = _intake.Take(message);
        if (taken > 0)
        {
            Scheduler.OnTaken(from);
            CatchUp.OnProgress();
        }

        return taken;
    }

    void IComparisonHost.OnCompared(PeerId other, bool isOtherSettled)
    {
        // Entries were refused until the disk has caught up, so there may be more.
        if (!_isDiskBehind())
        {
            CatchUp.OnCompared(other, isOtherSettled);
            Compared?.Invoke(other);
        }

        Scheduler.OnCompared(_isDiskBehind(), hasPending: _pending.Count > 0);
        if (CatchUp.HasCompared)
            _readers.RepairAll();
        else if (!_isDiskBehind())
            Scheduler.Schedule();
    }

    // Treat it as a new write, because a running comparison has not offered it.
    private void OnReleased(EntryHead head)
    {
        _pending.Add(head);
        Scheduler.Schedule();
    }

    // Deferred, because both actions write and the table is in the middle of a change.
    private void OnChanged(IReadOnlyList<EntryHead> versions)
    {
        if (versions is not [{ Kind: DocumentKind.Note }])
            Scheduler.OnChanged();
        if (_legacy.OnChanged(versions))
            Later(() => _legacy.Review(_writers));
        if (versions is [{ Owner: { } owner } first, _, ..] && versions.Any(head => head is { IsPrivate: true, IsQueued: false })
            && _context.Mesh.Ports.Key?.Id.SameBytes(owner) == true)
        {
            _readers.MarkForCheck(first.Place);
            if (CatchUp.HasCompared)
                Later(_readers.RepairAll);
        }
    }

    private void Later(Action then) => _context.Clock.Next(() =>
    {
        if (!_isStopped)
            then();
    });
}
