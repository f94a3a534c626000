using System.Collections.Immutable;
using Akka.Event;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Records;

/// <summary>The messages between a <see cref="DhtActor"/> and its shards.</summary>
internal static class DhtShardProtocol
{
    /// <summary>A message that the shard answers with a <see cref="Reply"/> of the same number. Numbers increase.</summary>
    public abstract record Request : IDeadLetterSuppression
    {
        public long Number { get; init; }
    }

    /// <summary>The answer to the <see cref="Request"/> with this number.</summary>
    public abstract record Reply(long Number) : IDeadLetterSuppression;

    /// <summary>Reads a record; answered with <see cref="ReadDone"/>.</summary>
    public sealed record Read(DhtKey Key) : Request, IDeadLetterSuppression;

    /// <summary>Validates a record and stores it if it wins; answered with <see cref="Written"/> once that is durable.</summary>
    /// <param name="Record">The record, not yet validated.</param>
    /// <param name="Holder">A member that already has the record, and so need not be sent it.</param>
    public sealed record Write(DhtRecord Record, PeerId? Holder) : Request, IDeadLetterSuppression
    {
        /// <summary>What the signature proves, if this peer has just made it; null if it must be verified.</summary>
        public RecordProof? Proof { get; init; }
    }

    /// <summary>Compares another member's version of a record with the local one; answered with <see cref="Compared"/>.</summary>
    public sealed record Compare(DhtKey Key, RecordEntry Entry, PeerId Holder) : Request, IDeadLetterSuppression;

    /// <summary>
    /// Scans the records for missing replicas and for records that now belong elsewhere. A full scan also expires and renews records.
    /// </summary>
    public sealed record Scan(Holders Holders, bool ChangedOnly) : IDeadLetterSuppression;

    /// <summary>A member holds these versions, or newer ones.</summary>
    public sealed record HeldBy(PeerId Peer, ImmutableArray<RecordVersion> Versions) : IDeadLetterSuppression;

    /// <summary>A member has restarted and may have lost its records.</summary>
    public sealed record PeerRestarted(PeerId Peer) : IDeadLetterSuppression;

    /// <summary>Notifies a member of a key's changes until the given time.</summary>
    public sealed record Watch(PeerId Peer, DhtKey Key, MonotonicTime Until) : IDeadLetterSuppression;

    /// <summary>The record that was read; null if there is none.</summary>
    public sealed record ReadDone(long Number, ProvenRecord? Record) : Reply(Number);

    /// <summary>The result of a write.</summary>
    /// <param name="Number">The number of the request.</param>
    /// <param name="Verdict">Whether it was accepted; <see cref="RecordVerdict.Full"/> also if the commit failed.</param>
    /// <param name="Held">The record that is stored now.</param>
    public sealed record Written(long Number, RecordVerdict Verdict, ProvenRecord? Held) : Reply(Number);

    /// <summary>The result of a comparison.</summary>
    /// <param name="Number">The number of the request.</param>
    /// <param name="IsHeld">Whether the same or a newer record is stored here durably.</param>
    /// <param name="Better">The newer record, if there is one.</param>
    public sealed record Compared(long Number, bool IsHeld, ProvenRecord? Better) : Reply(Number);

    /// <summary>The records that each member should hold but has not confirmed.</summary>
    public sealed record Lacking(ImmutableSortedDictionary<PeerId, ImmutableArray<RecordVersion>> ByMember) : IDeadLetterSuppression;

    /// <summary>A record has changed, and these members watch it.</summary>
    public sealed record Changed(ProvenRecord Record, ImmutableArray<PeerId> Watchers) : IDeadLetterSuppression;

    /// <summary>One of this peer's own records must be renewed before it expires.</summary>
    public sealed record IsDue(ProvenRecord Record) : IDeadLetterSuppression;

    /// <summary>A record was damaged on the disk, and has been removed.</summary>
    public sealed record Damaged(DhtKey Key) : IDeadLetterSuppression;

    /// <summary>A commit failed, and with it every write that waited for it.</summary>
    public sealed record NotDurable(string Error) : IDeadLetterSuppression;

    /// <summary>The shard cannot open its store yet, and will not answer the requests up to this number.</summary>
    public sealed record Discarded(long LastRequest) : IDeadLetterSuppression;

    /// <summary>The shard has failed and is restarting. It may have lost records, and the requests up to this number.</summary>
    public sealed record Restarted(long LastRequest) : IDeadLetterSuppression;
}
