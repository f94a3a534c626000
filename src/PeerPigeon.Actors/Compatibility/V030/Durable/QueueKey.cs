using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Names the document of a durable message, which its sender owns, or that of its receipt, which the addressee owns.</summary>
/// <remarks>The store accepts an owned document only with its owner's signature, so neither can be forged.</remarks>
internal sealed record QueueKey(PeerId From, PeerId To, DurableId Id, bool IsReceipt = false)
{
    public const string Prefix = "$pigeon-queue/";

    public QueueKey Receipt => this with { IsReceipt = true };

    public QueueKey Message => this with { IsReceipt = false };

    public static bool IsReserved(ReadOnlySpan<char> label) => label.StartsWith(Prefix, StringComparison.Ordinal);

    /// <returns>Null if the entry belongs to neither a message nor a receipt.</returns>
    public static QueueKey? Of(EntryHead head) =>
        head is { IsQueued: true, IsFrozen: false, Owner: { } owner } && head.Name.Split('/') is [_, _, ("m" or "r") and var kind, var peer, var text]
        && PeerId.TryParse(peer, out PeerId other) && other == other.ToLowerCase() && DurableId.Parse(text) is { } id
            ? kind == "m" ? new(owner, other, id) : new(other, owner, id, IsReceipt: true)
            : null;

    public DhtKey In(NetworkName network) =>
        IsReceipt ? DhtKey.Owned(network, To, $"{Prefix}r/{From}/{Id}") : DhtKey.Owned(network, From, $"{Prefix}m/{To}/{Id}");
}
