using System.Buffers;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Documents;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>The shared state of the durable messaging components. They all run on the durable actor.</summary>
internal sealed class QueueContext
{
    private const int MinQueueWindow = 64, MaxScratchBytes = 80 * 1024;

    // A room's outbox reads an outcome within seconds. Without a state directory, a longer history would fill the memory.
    private const long OutboxHistory = 5 * TimeSpan.MillisecondsPerMinute;

    private static readonly TimeSpan CatchUpPoll = TimeSpan.FromMilliseconds(250), SettleTime = TimeSpan.FromSeconds(2);

    private readonly RateLimit _warnings = new(perSecond: 1, burst: 100), _expiredCopies = new(perSecond: 1, burst: 100);
    private readonly long _createdOn;      // milliseconds since 1970
    private readonly MonotonicTime _createdAt;
    private readonly ArrayBufferWriter<byte> _scratch = new();
    private int _suppressed;

    public QueueContext(DurableActorContext actor, NetworkName network)
    {
        Actor = actor;
        Network = network;
        Self = actor.Mesh.Self.ToLowerCase();
        Clock = new(new BatchingClock(actor.Clock));
        _createdOn = Now;
        _createdAt = Clock.Now;
        Journal = new(Mesh.Ports.Documents as IQueueStorage ?? new EntryQueueStorage(Mesh.Ports.Documents), network, Clock, actor.Self);
        Deadlines = new(Clock, () => Now);
        Cipher = new(Mesh, network);
        Members = new(this, actor.Memory);
        Confirmed = new(Clock, ErasureTime.MinDelay);
        SteadyDeadlines = new(Clock, () => Steady);
        HistoryDeadlines = new(Clock, () => Confirmed.Now);
        Ledger = new(Journal, HistoryDeadlines);
        Packets = new(this);
        Journal.Committing += Packets.Flush;
        Journal.Committed += Cipher.EndSegment;
    }

    /// <summary>Raised for a packet that this peer has sent to itself.</summary>
    public event Action<QueuePacket>? Looped;

    public DurableActorContext Actor { get; }

    public QueueMemory Memory => Actor.Memory;

    /// <summary>The latest snapshot of this network's documents; null until there is one.</summary>
    public DocumentFacts? Documents { get; set; }

    /// <summary>The senders that the application has blocked.</summary>
    public SortedSet<PeerIdentity> Blocked { get; set; } = [];

    public MeshContext Mesh => Actor.Mesh;

    public OverlayView View => Actor.View;

    public required QueueView Queue { get; init; }

    public required EndpointRegistry Endpoints { get; init; }

    /// <summary>The endpoints that get the messages: this peer's own, unless it only drains its directory for a replica.</summary>
    public EndpointRegistry ReceivingEndpoints => Queue.Host.Replica?.Endpoints ?? Endpoints;

    public ILoggingAdapter Log => Actor.Log;

    public DurableSettings Settings => Mesh.Settings.Durable;

    public NetworkName Network { get; }

    /// <summary>Null unless the network is managed.</summary>
    public ManagedNetwork? Managed => Mesh.Ports.Managed;

    public PeerId Self { get; }

    public ScopedClock Clock { get; }

    public QueueJournal Journal { get; }

    public Deadlines Deadlines { get; }

    public Deadlines SteadyDeadlines { get; }

    /// <summary>Erases outcomes and deduplication keys, in <see cref="Confirmed"/> time.</summary>
    public Deadlines HistoryDeadlines { get; }

    public ErasureTime Confirmed { get; }

    public ItemCipher Cipher { get; }

    public QueueMembers Members { get; }

    public OutcomeLedger Ledger { get; }

    public PacketSender Packets { get; }

    /// <summary>The wall clock, in milliseconds since 1970.</summary>
    public long Now => Math.Max(Clock.UnixTime, 0);

    /// <summary>The wall clock without any adjustments made during this run. The deadlines that other members report use it.</summary>
    public long Steady => _createdOn + (long)(Clock.Now.RoundDownToMillisecond() - _createdAt.RoundDownToMillisecond()).TotalMilliseconds;

    /// <summary>How far the wall clock has been set forward in this run, or for how long the machine was suspended.</summary>
    public long ClockStep => Now - Steady;

    /// <summary>Whether other members may still deliver updates from the time when this peer was not running.</summary>
    /// <remarks>Documents that do not load are awaited only for as long as members that do not answer.</remarks>
    public bool IsCatchingUp => Documents is { IsLoaded: true }
        ? Actor.Documents.Find(BucketName.DefaultId) is { CatchUp: CatchUpState.Pending }
        : Clock.Now - _createdAt < Mesh.Settings.Documents.CatchUpTimeout;

    private bool SendsFromMemory => Queue.Host.HasOutbox && !Mesh.HasState;

    /// <summary>When the deduplication key of a finished message ends, unless the message has content.</summary>
    public long KeyEndOf(long finishedAt) => finishedAt + (SendsFromMemory ? OutboxHistory : TimeSpan.MillisecondsPerDay);

    /// <summary>When a finished message without content is no longer listed.</summary>
    public long HistoryEndOf(long finishedAt) => finishedAt + (SendsFromMemory ? OutboxHistory : DurableId.Retention);

    /// <summary>When an own message expires on the wall clock.</summary>
    /// <remarks>A step beyond the longest lifetime, as when a dead clock is corrected, is not time that the message has waited.</remarks>
    public long ExpiryOf(long expires)
    {
        long step = ClockStep;
        return step > DurableId.MaxRetention && expires <= Steady + DurableId.MaxRetention ? expires + step : expires;
    }

    /// <summary>Extends a stored deadline to the author's expiry, because the run that stored it may have had a clock that was behind.</summary>
    public long Reload(long deadline, long expires) => expires <= Now + DurableId.MaxRetention ? Math.Max(deadline, expires) : deadline;

    /// <summary>Whether a further waiting message stays in memory. Each queue has a few, however long the others are.</summary>
    /// <param name="total">The messages in memory: the outgoing ones, the incoming ones, or those in custody.</param>
    /// <param name="inQueue">How many of them are in its queue.</param>
    public bool HasWindowRoom(int total, int inQueue) => total < Settings.QueueWindow || inQueue < Math.Min(MinQueueWindow, Settings.QueueWindow);

    /// <summary>Reads the default bucket on the storage actor, and calls back on this one, with the result or with the error.</summary>
    public void ReadDocuments<T>(Func<BucketStore, T> read, Action<T> then, Action<string> failed)
    {
        DocumentRead request = new(Network, bucket => Reply(then, read(bucket)), error => Reply(failed, error.Message));
        Actor.Storage.Tell(request, ActorRefs.NoSender);

        void Reply<TResult>(Action<TResult> callback, TResult result) =>
            Actor.Self.Tell(new ActorClock.Due(Clock.UnlessStopped(() => callback(result))), ActorRefs.NoSender);
    }

    /// <summary>Calls back once the members that are present have had the time to send their cancellations and receipts.</summary>
    public void WhenSettled(Action then) => Clock.Once(then, IsCatchingUp ? CatchUpPoll : SettleTime, IsCatchingUp ? () => WhenSettled(then) : then);

    /// <summary>Like <see cref="WhenSettled(Action)"/>, but once this peer has a link, it waits for the documents only for a limited time.</summary>
    public void WhenSettled(TimeSpan limit, Action then)
    {
        if (IsCatchingUp && limit > TimeSpan.Zero)
            Clock.Once(then, CatchUpPoll, () => WhenSettled(Members.HasLinks ? limit - CatchUpPoll : limit, then));
        else
            Clock.Once(then, SettleTime, then);
    }

    public void Send(PeerId to, QueuePacket packet, QueueSessions.Channel? replyOn = null)
    {
        if (to == Self)
            Clock.Next(() => Looped?.Invoke(packet));
        else
            Packets.Send(to, packet, replyOn);
    }

    public void Tell(QueueSessions.ICommand command)
    {
        Packets.Flush();
        Queue.Messaging?.Tell(command, ActorRefs.NoSender);
    }

    /// <summary>Calls back on the actor with the result of a storage operation or its error, unless the queues have ended by then.</summary>
    public void Await<T>(ValueTask<T> operation, Action<T> then, Action<string> onFailure)
    {
        if (operation.IsCompletedSuccessfully)
        {
            then(operation.Result);
            return;
        }

        operation.AsTask().PipeTo(
            Actor.Self, useConfigureAwait: true, success: result => new ActorClock.Due(Clock.UnlessStopped(() => then(result))),
            failure: error => new ActorClock.Due(Clock.UnlessStopped(() => onFailure(error.Message))));
    }

    /// <summary>An empty buffer, which is valid until the next call.</summary>
    public ArrayBufferWriter<byte> Scratch(int expectedBytes)
    {
        _scratch.ResetWrittenCount();
        return expectedBytes <= MaxScratchBytes ? _scratch : new(expectedBytes);
    }

    /// <exception cref="MeshException">The disk fails.</exception>
    public void RequireDisk()
    {
        if (Journal.Fault is { } fault)
            throw new MeshException(MeshErrors.StoreFull, $"durable messages cannot be stored: {fault}");
    }

    public bool IsBlocked(PeerId sender) => Blocked.Contains(sender);

    public bool IsRemoved(PeerId member) => member != Self && Managed?.Roster.RemovalOf(member) is not null;

    /// <summary>Whether an admin has discarded the stored messages of a removed member.</summary>
    public bool IsDiscarded(PeerId sender) => FindFormer(sender)?.Messages == StoredMessages.Discard;

    /// <summary>Whether a sender's stored messages wait for a decision of an admin, or for its admission.</summary>
    /// <remarks>The members of an adopted network are admitted one by one, a restored roster is incomplete, and an admission can be void.</remarks>
    public bool IsOnHold(PeerId sender) => Managed?.Roster.IsMember(sender) == false && FindFormer(sender)?.Messages != StoredMessages.Deliver;

    /// <summary>Whether an item may be stored and forwarded. A thief's receipts would erase messages, so they count only after a release.</summary>
    public bool MayCarry(ItemKey key)
    {
        if (Managed?.Roster is not { } roster)
            return true;
        if (!roster.IsMember(key.To))
            return false;
        if (roster.IsMember(key.From) || FindFormer(key.From) is { Messages: StoredMessages.Deliver })
            return true;
        return key.Kind != ItemKind.Receipt && IsRemoved(key.From) && !IsDiscarded(key.From);
    }

    /// <summary>Whether a custodian has to keep an expired message, because its sender may never report the expiry or send it again.</summary>
    public bool MayBeLastCopy(ItemKey key)
    {
        if (key.IsNotice)
            return false;
        if (IsRemoved(key.From))
            return true;
        return IsRemoved(key.To) && (SuccessorOf(key.To) is not null || !Members.IsPresent(key.From));
    }

    /// <summary>Whether a sender's stored messages must wait. Until this peer's keys arrive, a handler could not use the documents.</summary>
    public bool HoldsBack(PeerId sender) => Managed is not null && (Documents is { AwaitsKeys: true } || IsOnHold(sender));

    /// <summary>Null unless it is another member that has been removed.</summary>
    public FormerMember? FindFormer(PeerId member) => member == Self ? null : Managed?.Roster.Former.Find(member);

    /// <summary>The member that has the name of a removed machine now; null if there is none, or more than one.</summary>
    public PeerId? SuccessorOf(PeerId machine) =>
        FindFormer(machine) is { } former && Managed!.Roster.Named(former.Name).ToArray() is [var only] ? only.Id : null;

    /// <summary>The removed machines that had a member's name.</summary>
    public IEnumerable<PeerId> PredecessorsOf(PeerId member) => Managed?.Roster is { HasRevocations: true } roster && roster.Find(member) is { } entry
        ? roster.Former.Named(entry.Name).Select(former => former.Id).Where(id => SuccessorOf(id) == member)
        : [];

    /// <summary>Logs a message of a blocked or discarded sender. If that sender is gone, nothing else reports the loss.</summary>
    public void WarnOfErasure(ItemKey key) => Warn(
        key.Id, $"its copy here was erased, because its sender {key.From} {(IsDiscarded(key.From) ? "had its messages discarded" : "is blocked")}");

    public void WarnOfFormerKey(DurableId id, PeerId former) => Warn(id, $"it was enqueued by peer {former}; start with the key of that peer to send it");

    /// <summary>Logs that a custodian's copy has expired. It warns only if the sender, which knows the outcome, cannot report a failure.</summary>
    public void LogExpiredCopy(ItemKey key)
    {
        if (!Members.IsPresent(key.From))
            Warn(key.Id, $"its copy here has expired; it may have been handled, but its sender {View.LabelOf(key.From)} is away");
        else if (_expiredCopies.TryTake(Clock.Now))
            MeshLog.CopyExpired.To(Log, key.Id, View.LabelOf(key.From));
    }

    /// <summary>Logs a failed message. The rate is limited, because a whole backlog can expire at once.</summary>
    public void Warn(DurableId id, string reason)
    {
        if (!_warnings.TryTake(Clock.Now))
        {
            _suppressed++;
            return;
        }

        MeshLog.DurableMessageFailed.To(Log, id, _suppressed > 0 ? $"{reason} ({_suppressed} earlier warnings were suppressed)" : reason);
        _suppressed = 0;
    }
}
