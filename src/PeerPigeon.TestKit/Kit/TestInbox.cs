using System.Collections;
using Akka.TestKit;

namespace PeerPigeon.TestKit;

/// <summary>
/// Waits in virtual time for the messages of a test actor. It runs the system until a message is queued, so that Akka.TestKit's own members can then
/// check the message without waiting.
/// </summary>
/// <param name="kit">The kit or probe. Its Akka.TestKit members are only called with a zero timeout.</param>
internal sealed class TestInbox(TestKitBase kit, TestClock clock)
{
    /// <summary>Waits for any message; the test fails if none comes.</summary>
    /// <param name="expected">Describes the expected message in the failure text.</param>
    /// <param name="timeout">Dilated; null: the remaining time.</param>
    /// <param name="hint">Appended to the failure text.</param>
    /// <returns>The timeout to pass to Akka.TestKit's own member, which is always zero.</returns>
    public TimeSpan Await(string expected, TimeSpan? timeout, string? hint, CancellationToken stop)
    {
        TimeSpan within = clock.RemainingOrDilated(timeout);
        if (!Arrival(within, stop))
            clock.Fail($"expected {expected}, but nothing arrived within {within}{Show.Hint(hint)}");
        return TimeSpan.Zero;
    }

    /// <summary>Waits for any message.</summary>
    /// <param name="max">Not dilated; null: <c>akka.test.single-expect-default</c>; 0 runs what is ready.</param>
    public bool Arrival(TimeSpan? max, CancellationToken stop) => clock.Until(() => kit.HasMessages, max ?? clock.Settings.SingleExpectDefault, stop);

    /// <summary>Lets time pass, and fails if a message arrives.</summary>
    public void Nothing(TimeSpan duration, CancellationToken stop)
    {
        TimeSpan start = clock.Now;
        if (clock.Pass(() => kit.HasMessages, duration, stop) && TakeNow() is { } taken)
            clock.Fail($"expected no message for {duration}, but {Show.One(taken.Message)} arrived from {taken.Sender} after {clock.Now - start}");
    }

    /// <summary>Takes the next message; null if none comes in time.</summary>
    public MessageEnvelope? Take(TimeSpan? max, CancellationToken stop)
    {
        Arrival(max, stop);
        return TakeNow();
    }

    public List<object> Several(int count, TimeSpan max, CancellationToken stop)
    {
        List<object> received = [];
        for (TimeSpan end = clock.Now + max; received.Count < count;)
        {
            if (Take(clock.Left(end), stop) is { } taken)
                received.Add(taken.Message);
            else
                clock.Fail($"expected {count} messages within {max}, but only {received.Count} arrived: {Show.List(received)}");
        }

        return received;
    }

    /// <summary>Expects exactly these messages, in any order.</summary>
    public List<T> All<T>(IReadOnlyCollection<T> messages, TimeSpan max, CancellationToken stop) =>
        All<T, T>(messages, static (expected, message) => EqualityComparer<T>.Default.Equals(expected, message), max, stop);

    /// <summary>Expects one message for each predicate, in any order.</summary>
    public List<object> All(IReadOnlyCollection<PredicateInfo> predicates, TimeSpan max, CancellationToken stop) =>
        All<PredicateInfo, object>(
            predicates, static (expected, message) => expected.Type.IsInstanceOfType(message) && (bool)expected.PredicateT.DynamicInvoke(message)!,
            max, stop);

    /// <summary>Takes messages until one matches.</summary>
    public T Fish<T>(Predicate<T> isMessage, ArrayList? dropped, TimeSpan? max, string? hint, CancellationToken stop)
    {
        TimeSpan within = clock.RemainingOrDilated(max), end = clock.Now + within;
        dropped ??= [];
        dropped.Clear();
        while (Take(clock.Left(end), stop) is { } taken)
        {
            if (taken.Message is T message && isMessage(message))
                return message;
            dropped.Add(taken.Message);
        }

        clock.Fail($"no matching {typeof(T).Name} arrived within {within}{Show.Hint(hint)}; dropped: {Show.List(dropped)}");
        return default!;
    }

    /// <summary>Takes every message until the time is over; none may be of that type.</summary>
    public void Without<T>(TimeSpan? max, CancellationToken stop)
    {
        for (TimeSpan end = clock.Now + clock.RemainingOrDilated(max); Take(clock.Left(end), stop) is { } taken;)
        {
            if (taken.Message is T)
                clock.Fail($"did not expect {Show.Type<T>()}, but {Show.One(taken.Message)} arrived from {taken.Sender}");
        }
    }

    /// <summary>Takes every message until there has been none for a while.</summary>
    public ArrayList Silence(TimeSpan? quiet, uint? maxMessages, CancellationToken stop)
    {
        ArrayList received = [];
        while (Take(quiet, stop) is { } taken)
        {
            received.Add(taken.Message);
            if (received.Count > maxMessages)
                clock.Fail($"expected silence after at most {maxMessages} messages, but {received.Count} arrived: {Show.List(received)}");
        }

        return received;
    }

    /// <summary>Takes messages while the filter returns a value. The first rejected message stays in the queue.</summary>
    public List<T> While<T>(Func<object, T?> filter, TimeSpan? max, TimeSpan? idle, int count, CancellationToken stop) =>
        While<T>(message => filter(message) is { } kept ? (ReceiveDecision.Take, kept) : (ReceiveDecision.Stop, default!), max, idle, count, stop);

    /// <summary>Takes messages of one type while a condition holds. The first rejected message stays in the queue.</summary>
    public List<T> While<T>(Predicate<T> shouldContinue, TimeSpan? max, TimeSpan? idle, int count, bool dropOthers, CancellationToken stop) =>
        While<T>(
        message => message is not T typed ? (dropOthers ? ReceiveDecision.Drop : ReceiveDecision.Stop, default!)
            : shouldContinue(typed) ? (ReceiveDecision.Take, typed)
            : (ReceiveDecision.Stop, default!),
        max,
        idle,
        count,
        stop);

    private List<T> While<T>(
        Func<object, (ReceiveDecision Decision, T Kept)> decide, TimeSpan? max, TimeSpan? idle, int count, CancellationToken stop)
    {
        List<T> taken = [];
        for (TimeSpan end = clock.Now + clock.RemainingOrDilated(max); taken.Count < count;)
        {
            TimeSpan left = clock.Left(end);
            // The sequence may end by timeout, which must not fail an enclosing Within.
            if (!clock.Pass(() => kit.HasMessages, idle is { } quiet && quiet >= TimeSpan.Zero && quiet < left ? quiet : left, stop))
                break;
            kit.TryPeekOne(out MessageEnvelope next, TimeSpan.Zero, stop);
            (ReceiveDecision decision, T kept) = decide(next.Message);
            if (decision == ReceiveDecision.Stop)
                break;
            TakeNow();
            if (decision == ReceiveDecision.Take)
                taken.Add(kept);
        }

        return taken;
    }

    private List<TMessage> All<TExpected, TMessage>(
        IReadOnlyCollection<TExpected> expected, Func<TExpected, TMessage, bool> matches, TimeSpan max, CancellationToken stop)
    {
        List<TExpected> missing = [.. expected];
        List<TMessage> received = [];
        for (TimeSpan end = clock.Now + max; missing.Count > 0;)
        {
            if (Take(clock.Left(end), stop) is not { } taken)
            {
                clock.Fail($"expected {Show.List(expected)} within {max}, but did not receive {Show.List(missing)}");
                break;
            }

            int index = taken.Message is TMessage message ? missing.FindIndex(one => matches(one, message)) : -1;
            if (index < 0)
                clock.Fail($"expected {Show.List(missing)}, but {Show.One(taken.Message)} arrived from {taken.Sender}");
            missing.RemoveAt(index);
            received.Add((TMessage)taken.Message);
        }

        return received;
    }

    private MessageEnvelope? TakeNow() => kit.TryReceiveOne(out MessageEnvelope taken, TimeSpan.Zero, CancellationToken.None) ? taken : null;

    private enum ReceiveDecision
    {
        Take,
        Drop,
        Stop,
    }
}
