using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Durable;

/// <summary>Stores the copies that custodians hold for a machine that this one has replaced, and decrypts them with that machine's key.</summary>
/// <remarks>
/// They wait among the <see cref="KeptMessages"/>. Usually their sender sends them again or confirms their outcome, which erases them. If it has
/// been removed or has lost them, only the old key can read them. The custodians keep theirs until the message has an outcome, as for any addressee.
/// </remarks>
internal sealed class PredecessorMessages(QueueContext context, DurableInbox inbox)
{
    private const string Reason = "it is encrypted for the machine that this one has replaced";

    // The rest of the quota is left to the messages that can be handled.
    private const int QuotaDivisor = 2;

    private const int BytesPerCall = 4 << 20;

    public bool Includes(ItemKey key) =>
        !key.IsNotice && context.SuccessorOf(key.To) == context.Self && context.MayCarry(key with { To = context.Self });

    public OfferAnswer OnOffer(PeerId custodian, QueuePacket.Offer offer, long deadline)
    {
        ItemKey key = offer.Key with { To = context.Self };
        if (custodian == key.From)
            return OfferAnswer.Skipped;
        if ((inbox.Find(key) ?? inbox.Kept.Find(key)) is { } known)
            inbox.Intake.AddCustodian(known, custodian);
        if (Confirm(key).Answer != OfferAnswer.Full)
            return OfferAnswer.Stored;
        int size = offer.Body.IsEmpty ? offer.Size : offer.Body.Length + QueueQuota.Overhead;
        if (!inbox.Intake.Sources.TryBecomeSource(custodian, key.From, size))
            return OfferAnswer.Later;
        if (!context.Mesh.HasState || !inbox.Quota.Allows(key.From, key.To, size))
            return OfferAnswer.Full;
        if (inbox.Kept.Senders.Any() && inbox.Quota.Exceeds(QuotaDivisor, key.From, key.To, size))
            return OfferAnswer.Full;
        if (offer.Body.IsEmpty)
            return OfferAnswer.Wanted;
        if (!context.Cipher.IsSignedByAuthor(offer.Key, offer.Body))
            return OfferAnswer.Full;
        IncomingMessage copy = new(context.Journal.NewRow(), key, topic: "", size)
        {
            StoredAt = context.Now, Deadline = deadline, Custodians = [custodian], Failure = new(QueueState.Dead, Reason: Reason),
        };
        inbox.Kept.Load(copy);
        context.Journal.Add(copy, offer.Body.ToArray(), _ =>
        {
            if (inbox.Kept.Find(key) == copy)
                inbox.Kept.Delete(copy);
        });
        inbox.Intake.Sources.OnSupplied(custodian, key.From);
        return OfferAnswer.Stored;
    }

    /// <summary>The answer to an offer, once its commit has ended.</summary>
    public (OfferAnswer Answer, QueueState State) Confirm(ItemKey offered)
    {
        ItemKey key = offered with { To = context.Self };
        QueueState outcome = inbox.OutcomeOf(key);
        if (outcome != QueueState.Waiting)
            return (OfferAnswer.Done, outcome);
        bool isStored = (inbox.Find(key) ?? inbox.Kept.Find(key)) is not null;
        return (isStored ? OfferAnswer.Stored : OfferAnswer.Full, default);
    }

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
        int count = 0;
        long bytes = 0;
        foreach (IncomingMessage copy in inbox.Kept.All.Where(message => message.IsForPredecessor).Order(IncomingMessage.InOrder).ToArray()
            .TakeWhile(_ => bytes < BytesPerCall))
        {
            if (context.Journal.ReadBody(copy.Row) is not { } body || oldCipher.Open(copy.Key with { To = old }, body) is not { } plaintext
                || MessageContent.Read(plaintext) is not { } content)
                continue;
            inbox.Intake.AddDecrypted(copy.Key, content, context.Cipher.Seal(copy.Key, context.Cipher.PublicKeyOf(body), plaintext));
            count++;
            bytes += copy.Size;
        }

        return count;
    }
}
