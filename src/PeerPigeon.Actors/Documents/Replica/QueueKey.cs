using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Names the document of a durable message, which its sender owns, or that of its receipt, which the addressee owns.</summary>
/// <remarks>The store accepts an owned document only with its owner's signature, so neither can be forged.</remarks>
internal sealed record QueueKey(PeerId From, PeerId To, DurableId Id, bool IsReceipt = false)
{
    public const string Prefix = "$pigeon-queue/";

    /// <summary>The label of the address book's notes. The durable actor owns their rows, and the document table never has them.</summary>
    public const string AddressLabel = Prefix + "names";

    public QueueKey Receipt => this with { IsReceipt = true };

    public QueueKey Message => this with { IsReceipt = false };

    public static bool IsReserved(ReadOnlySpan<char> label) => label.StartsWith(Prefix, StringComparison.Ordinal);

    public static bool IsAddress(EntryHead head) => head is { Kind: DocumentKind.Note, Name: AddressLabel };

    /// <returns>Null if the entry belongs to neither a message nor a receipt.</returns>
    public static QueueKey? Of(EntryHead head)
    {
        if (head is not { IsQueued: true, IsFrozen: false } || head.Owner is not { } owner)
            return null;
        if (head.Name.Split('/') is not [_, _, string kind, string peer, string text] || kind is not ("m" or "r"))
            return null;
        if (!PeerId.TryParse(peer, out PeerId other) || other != other.ToLowerCase() || DurableId.Parse(text) is not { } id)
            return null;
        return kind == "m" ? new(owner, other, id) : new(other, owner, id, IsReceipt: true);
    }

    /// <summary>The size up to which the queues accept an entry. Full queues must still accept the entries that drain them.</summary>
    public static long LimitFor(EntryHead head, MeshContext mesh)
    {
        QueueKey? key = Of(head);
        bool isPayload = head.IsPrivate || head.Kind == DocumentKind.Part;
        long limit = mesh.Settings.Durable.QueueBytes;
        if (head.Owner == mesh.Self)
            return isPayload ? limit : limit * 4;
        bool isPayloadForAnother = isPayload && key?.To != mesh.Self;
        return isPayloadForAnother ? limit : limit * 2;
    }

    public bool Involves(PeerId peer) => From.SameBytes(peer) || To.SameBytes(peer);

    public DhtKey In(NetworkName network) =>
        IsReceipt ? DhtKey.Owned(network, To, $"{Prefix}r/{From}/{Id}") : DhtKey.Owned(network, From, $"{Prefix}m/{To}/{Id}");
}
