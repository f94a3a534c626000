using PeerPigeon.Actors;

namespace PeerPigeon.Simulation;

/// <summary>The calls that the senders of the durable scenario make.</summary>
internal sealed class QueueWorkload(QueueFleet fleet, QueueOracle oracle, Random random)
{
    // More than one segment of a session, so that a crash can interrupt the transfer.
    public const int LargePadding = 24_000;

    private static readonly string[] WeightedTopics =
        [QueueMember.Orders, QueueMember.Orders, QueueMember.Audit, QueueMember.Flaky, QueueMember.Flaky, QueueMember.Jobs];

    private readonly bool _isStrict = random.Next(4) == 0;

    public TrackedMessage Enqueue(QueueMember sender, QueueMember? addressee, int padding = 0) =>
        Enqueue(new(oracle.Messages.Count, sender, addressee, addressee is null ? QueueMember.Jobs : QueueMember.Orders) { Padding = padding });

    public TrackedMessage EnqueueRandom(QueueMember sender)
    {
        int number = oracle.Messages.Count;
        string topic = fleet.Pick(WeightedTopics);
        Reaction reaction = topic is QueueMember.Flaky or QueueMember.Jobs ? fleet.Pick(Enum.GetValues<Reaction>()) : Reaction.Succeed;
        QueueMember addressee = fleet.Pick([.. fleet.All[1..3].Where(member => member != sender)]);
        return Enqueue(new(number, sender, topic == QueueMember.Jobs ? null : addressee, topic)
        {
            Reaction = reaction,
            Padding = random.Next(10) == 0 && reaction != Reaction.Poison ? LargePadding : 0,      // large dead letters would fill the quota
            Lifetime = random.Next(8) == 0 ? TimeSpan.FromMilliseconds(random.Next(100, 30_000)) : DurableScenario.LongLifetime,
            Options = new()
            {
                StrictOrder = _isStrict,
                MaxAttempts = reaction == Reaction.Poison ? random.Next(1, 6) : null,
                DeduplicationKey = random.Next(3) == 0 ? $"key-{number}" : null,
            },
        });
    }

    /// <summary>Repeats a recent call that had a deduplication key, as an application does after a crash.</summary>
    /// <remarks>It leaves out those that may be rejected, expired or cancelled, which the call would send again.</remarks>
    public void Repeat(QueueMember sender)
    {
        foreach (TrackedMessage message in Of(sender)
            .Where(one => one is { Options.DeduplicationKey: not null, MayExpire: false, MayBeCancelled: false, Reaction: not Reaction.Reject }
                && !one.LostBy.Contains(sender)).TakeLast(2))
            sender.Enqueue(message);
    }

    public void WaitForCopies(QueueMember sender, int copies)
    {
        TrackedMessage[] covered = [.. Of(sender).Where(message => message is { IsAtSender: true, Addressee: not null, IsRetried: false })];
        sender.Begin(
            $"waits for {copies} copies",
            async process =>
            {
                await process.Mesh.Storage.WaitForCopiesAsync(copies, TimeSpan.FromSeconds(30));
                foreach (TrackedMessage message in covered.Where(message => process.IsAlive && !message.IsRetried))
                    message.Copies = Math.Max(message.Copies, copies);
            },
            MeshErrors.NotAcknowledged);
    }

    public void Cancel(QueueMember sender)
    {
        if (Of(sender).LastOrDefault(message => message is { IsAtSender: true, Outcome: null }) is not { } message)
            return;
        message.MayBeCancelled = true;
        sender.Begin(
            $"cancels {message}",
            async process =>
            {
                QueueState state = await process.Mesh.Queue.CancelAsync(message.Id!);
                if (process.IsAlive)
                    oracle.Reported(message, state);
            },
            MeshErrors.StoreFull);
    }

    public void RetryDeadLetter(QueueMember sender)
    {
        if (Of(sender).FirstOrDefault(message => message is { IsAtSender: true, Outcome: QueueState.Dead, IsRetried: false }) is not { } message)
            return;
        // Until the call returns, the message may be in either state.
        message.IsRetried = true;
        message.Accepted = null;
        message.Outcome = null;
        message.Copies = 0;
        sender.Begin(
            $"retries {message}",
            async process =>
            {
                await process.Mesh.Queue.RetryAsync(message.Id!);
                if (process.IsAlive)
                    oracle.Accepted(message, message.Id!);
            },
            MeshErrors.StoreFull);
    }

    public void List(QueueMember sender) => oracle.Listed(sender, sender.Call(mesh => mesh.Queue.ListAsync()));

    private IEnumerable<TrackedMessage> Of(QueueMember sender) => oracle.Messages.Where(message => message.Sender == sender);

    private TrackedMessage Enqueue(TrackedMessage message)
    {
        message.ExpiresAt = message.Sender.Peer.World.Now + message.Lifetime;
        message.Sender.Enqueue(oracle.Add(message));
        return message;
    }
}
