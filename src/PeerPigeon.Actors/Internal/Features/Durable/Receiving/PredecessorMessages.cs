using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>Takes over the copies that custodians hold for a machine that this one has replaced, and decrypts them with that machine's key.</summary>
/// <remarks>
/// They wait among the <see cref="KeptMessages"/>. Usually their sender sends them again or confirms their outcome, which erases them. If it has
/// been removed or has lost them, only the old key can read them.
/// </remarks>
internal sealed class PredecessorMessages(QueueContext context, DurableInbox inbox)
{
    private const string Reason = "it is encrypted for the machine that this one has replaced";

    // The rest of the quota is left to the messages that can be handled.
    private const int QuotaDivisor = 2;

    private const int BytesPerCall = 4 << 20;

    public bool AreAddressedBy(ItemKey key) => context.SuccessorFor(key) == context.Self;

    public OfferAnswer OnOffer(QueuePacket.Offer offer, long deadline)
    {
        if (IsStored(offer.Key))
            return OfferAnswer.Stored;
        ItemKey key = offer.Key with { To = context.Self };
        int size = offer.Body.IsEmpty ? offer.Size : offer.Body.Length + QueueQuota.Overhead;
        if (!context.Mesh.HasState || !inbox.Quota.Allows(key.From, key.To, size)
            || (inbox.Kept.Senders.Any() && inbox.Quota.Exceeds(QuotaDivisor, key.From, key.To, size)))
            return OfferAnswer.Full;
        if (offer.Body.IsEmpty)
            return OfferAnswer.Wanted;
        if (!context.Cipher.IsSignedByAuthor(offer.Key, offer.Body))
            return OfferAnswer.Full;
        IncomingMessage copy = new(context.Journal.NewRow(), key, topic: "", size)
        {
            StoredAt = context.Now, Deadline = deadline, Failure = new(QueueState.Dead, Reason: Reason),
        };
        inbox.Kept.Load(copy);
        context.Journal.Add(copy, offer.Body.ToArray(), _ =>
        {
            if (inbox.Kept.Find(key) == copy)
                inbox.Kept.Delete(copy);
        });
        return OfferAnswer.Stored;
    }

    /// <summary>Whether a copy is here, or the message itself is or has been.</summary>
    public bool IsStored(ItemKey key) => inbox.Kept.Find(key with { To = context.Self }) is not null || inbox.Knows(key with { To = context.Self });

    /// <summary>Moves the first copies that a key can read into the inbox. Call it again until it returns 0.</summary>
    /// <exception cref="MeshException">The key is not that of a machine that this one has replaced.</exception>
    /// <exception cref="IOException">The disk cannot be read at the moment.</exception>
    public int Decrypt(IPeerKey oldKey)
    {
        PeerId old = oldKey.Id.ToLowerCase();
        if (context.SuccessorOf(old) != context.Self)
        {
            throw new MeshException(
                MeshErrors.Conflict,
                $"the key is that of {old}, which this member has not replaced; use the state directory of the machine that had its name");
        }

        ItemCipher oldCipher = new(context.Mesh, context.Network, oldKey);
        (int count, long bytes) = (0, 0);
        foreach (IncomingMessage copy in inbox.Kept.All.Where(message => message.IsForPredecessor).Order(IncomingMessage.InOrder).ToArray()
            .TakeWhile(_ => bytes < BytesPerCall))
        {
            if (context.Journal.ReadBody(copy.Row) is not { } body || oldCipher.Open(copy.Key with { To = old }, body) is not { } plaintext
                || MessageContent.Read(plaintext) is not { } content)
                continue;
            inbox.AddDecrypted(copy.Key, content, context.Cipher.Seal(copy.Key, ItemCipher.PublicKeyOf(body), plaintext));
            (count, bytes) = (count + 1, bytes + copy.Size);
        }

        return count;
    }
}
