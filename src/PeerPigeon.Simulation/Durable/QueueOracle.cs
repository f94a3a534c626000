using PeerPigeon.Actors;

namespace PeerPigeon.Simulation;

/// <summary>Compares what handlers receive and what senders report with the promises of durable messages. It knows no internal state.</summary>
internal sealed class QueueOracle(Findings findings)
{
    public const string NothingLost = "NothingLost", QueueInOrder = "QueueInOrder", RepeatsExplained = "RepeatsExplained";
    public const string OneState = "OneState", StateTruthful = "StateTruthful", QueueFreed = "QueueFreed";

    // Several times as long as the slowest simulated write.
    private static readonly TimeSpan CommitTime = TimeSpan.FromSeconds(1);

    private int _time;

    public List<TrackedMessage> Messages { get; } = [];

    /// <summary>Advances the logical time, which orders calls and backups.</summary>
    public int Tick() => ++_time;

    public void Expect(string checker, bool holds, string detail)
    {
        if (!holds)
            findings.Add(checker, detail, detail);
    }

    public TrackedMessage Add(TrackedMessage message)
    {
        message.Began = Tick();
        Messages.Add(message);
        return message;
    }

    public void Accepted(TrackedMessage message, string id)
    {
        CheckId(message, id);
        message.Accepted = message.Accepted ?? Tick();
        message.IsRefused = false;
    }

    // With a key, an earlier call that a crash interrupted may have stored the message.
    public static void Refused(TrackedMessage message) => message.IsRefused = message.Options.DeduplicationKey is null;

    public void Delivered(TrackedMessage message, QueueMember receiver, HandlerRun run, string? id)
    {
        CheckId(message, id);
        Expect(NothingLost, receiver == (message.Addressee ?? receiver), $"{message} was delivered to {receiver}");

        // A sender whose clock is set back offers a message again that has expired at its addressee, which takes it as a new one.
        bool mayBeRevived = message.MayExpire && message.Sender.HasSetClock;
        if (message.Addressee is not null)
            CheckRepeat(message, run, mayCountAgain: mayBeRevived || message.IsRetried);
        if (message.Addressee is not null && !mayBeRevived)
            CheckOrder(message, run);
        message.Runs.Add(run);
    }

    public void Crashed(QueueMember member, DateTimeOffset now)
    {
        foreach (HandlerRun run in Messages.SelectMany(message => message.Runs).Where(run => run.Process == member.Process))
            run.MayBeForgotten |= member.WasFull || now - run.EndedAt < CommitTime;
    }

    /// <param name="member">The member whose disk went back in time.</param>
    /// <param name="backup">The logical time of the backup; 0 for an empty disk.</param>
    public void DiskLost(QueueMember member, int backup)
    {
        member.DisksLost++;
        foreach (TrackedMessage message in Messages)
        {
            if (message.Sender != member || !(message.Accepted < backup))
                message.LostBy.Add(member);
            if (message.Sender == member)
            {
                message.Outcome = null;
                message.IsOriginalRestored |= message.IsRetried && message.Began < backup && !(message.Accepted < backup);
            }
            foreach (HandlerRun run in message.Runs.Where(run => run.Process.Peer == member.Peer))
                run.MayBeForgotten = true;
        }
    }

    /// <summary>Checks the list of a sender.</summary>
    public void Listed(QueueMember sender, IEnumerable<QueuedMessage> list)
    {
        Dictionary<string, QueueState> states = list.ToDictionary(listed => listed.MessageId, listed => listed.State, StringComparer.Ordinal);
        foreach (TrackedMessage message in Messages.Where(message => message.Sender == sender && message.Id is not null))
        {
            if (states.TryGetValue(message.Id!, out QueueState state))
                Reported(message, state);
            else
                Expect(NothingLost, !message.IsAtSender, $"{message} is not listed by its sender");
        }
    }

    /// <summary>Checks the failed messages that an addressee keeps for its operator. Their sender must have lost them.</summary>
    public void ListedIncoming(QueueMember addressee, IEnumerable<QueuedMessage> list)
    {
        foreach (QueuedMessage kept in list)
        {
            TrackedMessage? message = Messages.Find(message => message.Id == kept.MessageId);
            Expect(QueueFreed, message is not { IsAtSender: true }, $"{addressee} keeps {message}, which its sender has too");
        }
    }

    public void Reported(TrackedMessage message, QueueState state)
    {
        bool isLateReceipt = state == QueueState.Handled && message.Outcome is QueueState.Expired or QueueState.Cancelled or QueueState.Dead;
        Expect(OneState, state == (message.Outcome ?? state) || isLateReceipt, $"{message} became {state}");
        bool isTrue = state switch
        {
            QueueState.Handled or QueueState.Rejected => message.Runs.Exists(run => run.Outcome == state),
            QueueState.Expired => message.MayExpire,
            QueueState.Cancelled => message.MayBeCancelled,
            QueueState.Dead => message.Options.MaxAttempts is not null,
            _ => true,
        };
        Expect(StateTruthful, isTrue, $"{message} is reported as {state} without a cause");
        message.Outcome = state == QueueState.Waiting || message is { IsRetried: true, Accepted: null } ? null : state;
    }

    /// <summary>Call it when all faults have healed, the queues have had time to drain, and the senders have been listed.</summary>
    public void CheckComplete()
    {
        foreach (TrackedMessage message in Messages)
        {
            bool hasEnded = message.Runs.Exists(run => run.Outcome is not null) || message.Outcome == QueueState.Dead
                || (message is { Reaction: Reaction.Poison, IsAtSender: false } && message.Runs.Count > 0);
            Expect(NothingLost, hasEnded || !message.HasCopy || message.MayExpire || message.MayBeCancelled, $"{message} was lost");
            Expect(StateTruthful, !message.IsRefused || message.Runs.Count == 0, $"{message} was refused, and yet delivered");
            if (!message.IsAtSender)
                continue;
            Expect(OneState, message.Outcome is not null, $"{message} has no outcome");

            // No peer asks again about finished work, or about an expired message whose receipt was on a lost disk.
            bool mayLackReceipt = message.Addressee is null || (message.Outcome == QueueState.Expired && message.Sender.DisksLost > 0);

            // The expiry cancels a run, which then does not count, although the reader of a subscription cannot notice that.
            if (!mayLackReceipt
                && message.Runs.Exists(run => run is { Outcome: QueueState.Handled, MayBeForgotten: false } && run.EndedAt < message.ExpiresAt))
                Expect(StateTruthful, message.Outcome == QueueState.Handled, $"{message} was handled, but its sender has not learned that");
        }
    }

    private void CheckId(TrackedMessage message, string? id)
    {
        Expect(RepeatsExplained, id is not null && id == (message.Id ?? id), $"{message} has the ids {message.Id} and {id}");
        message.Id = id;
    }

    private void CheckRepeat(TrackedMessage message, HandlerRun run, bool mayCountAgain)
    {
        // An addressee that has lost its disk does not know that the original has failed, so it handles both that and a custodian's retry.
        int copies = message.IsOriginalRestored && message.LostBy.Contains(message.Addressee!) ? 2 : 1;
        HandlerRun[] onThisDisk = [.. message.Runs.Where(earlier => earlier.Disk == run.Disk)];
        int finished = onThisDisk.Count(earlier => earlier is { Outcome: not null, MayBeForgotten: false });
        Expect(RepeatsExplained, finished < copies, $"{message} was delivered again without a fault");
        foreach (HandlerRun earlier in onThisDisk)
            Expect(RepeatsExplained, earlier.Attempt < run.Attempt || mayCountAgain, $"{message} repeats attempt {run.Attempt}");
        Expect(RepeatsExplained, !(run.Attempt > message.Options.MaxAttempts), $"{message} exceeds its limit with attempt {run.Attempt}");
    }

    private void CheckOrder(TrackedMessage message, HandlerRun run)
    {
        TrackedMessage[] lane = [.. Messages.Where(other => other.Sender == message.Sender && other.Addressee == message.Addressee)];
        // The sender has forgotten the place of a message that it lost, and a restored addressee has forgotten which old copies have finished.
        if (!message.IsAtSender || message.Runs.Exists(earlier => earlier.Disk != run.Disk)
            || (message.MayBeCancelled && message.LostBy.Contains(message.Addressee!)))
            return;
        bool mayStepAside = !message.Options.StrictOrder && (run.Attempt > 1 || message.IsRetried || lane.Any(other =>
            other.Topic == message.Topic && other.Began < message.Accepted && other.Runs.Exists(one => one.Attempt > 1 || one.Outcome is null)));
        TrackedMessage? later = Array.Find(lane, other => other.Began > message.Accepted && !other.IsRetried
            && (other.Topic == message.Topic || !mayStepAside) && other.Runs.Exists(one => one.Disk == run.Disk));
        Expect(QueueInOrder, later is null, $"{message} is delivered after {later}");
    }
}
