using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>An item that this peer holds until its addressee is done with it: an own one, or one that it keeps as a custodian.</summary>
/// <param name="row">The row that has its body.</param>
/// <param name="deadline">When it expires, on this peer's clock.</param>
/// <param name="size">Its size, as quotas count it.</param>
internal class QueueItem(ItemKey key, long row, long deadline, int size)
{
    public static Comparer<QueueItem> InOrder { get; } = Comparer<QueueItem>.Create(static (left, right) =>
    {
        int order = DurableId.BySequence.Compare(left.Key.Id, right.Key.Id);
        return order != 0 ? order : left.Key.Kind - right.Key.Kind;
    });

    public ItemKey Key => key;

    public long Row => row;

    public RowPosition Position => new(key.Id.Sequence, row);

    /// <summary>Whether it was read from a <see cref="FlowTail"/>. It may have entered the window or ended since.</summary>
    public bool IsSpilled { get; set; }

    public long Deadline { get; set; } = deadline;

    public int Size => size;

    /// <summary>The body of a notice, which stays in memory.</summary>
    public byte[]? Body { get; init; }

    /// <summary>The public key of the addressee, for an own message.</summary>
    public string? AddresseeKey { get; init; }

    /// <summary>The topic of an own message.</summary>
    public string? Topic { get; set; }

    /// <summary>The terms of an own message.</summary>
    public DeliveryTerms Terms { get; set; }

    public bool MayBeStrict => (Terms & (DeliveryTerms.Strict | DeliveryTerms.Unknown)) != DeliveryTerms.None;

    /// <summary>This peer's signature, once an own item has gone to a custodian.</summary>
    public byte[]? Signature { get; set; }

    /// <summary>Whether other members may have had it since before this run, so that it is offered to custodians before it is sent.</summary>
    public bool IsOld { get; init; }

    /// <summary>Whether any member has been sent it in this run.</summary>
    public bool WasSent { get; set; }

    /// <summary>When it joined its flow, on the monotonic clock.</summary>
    public MonotonicTime AddedAt { get; set; } = MonotonicTime.Start;

    /// <returns>Null if it is damaged.</returns>
    /// <exception cref="IOException">The disk cannot be read at the moment.</exception>
    public virtual byte[]? ReadBody(QueueContext context) => Body ?? context.Journal.ReadBody(Row);

    public virtual long TimeLeft(QueueContext context) => context.ExpiryOf(Deadline) - context.Now;
}
