namespace PeerPigeon.WebRtc.Tests;

public class SendBudgetTests
{
    private const long Limit = 1_000;
    private const long Low = 250;

    [Fact]
    public void Watch_on_sent_bytes_fires_once_when_its_total_is_reached()
    {
        var budget = new SendBudget(Limit, Low);
        List<long> calls = [];
        budget.NotifyWhenSent(100, () => calls.Add(budget.SentBytes));

        foreach (long sent in (long[])[99, 100, 200])
            budget.SentBytes = sent;

        budget.NotifyWhenSent(150, () => calls.Add(budget.SentBytes));

        Assert.Equal([100, 200], calls);
    }

    [Fact]
    public void Completed_wait_task_is_never_returned_again()
    {
        const int turns = 2_000_000;
        var budget = new SendBudget(Limit, Low);
        var isOver = false;
        var engine = new Thread(() =>
        {
            for (long total = 1; !Volatile.Read(ref isOver); total++)
            {
                budget.TryCharge(1);
                budget.Settle(total);
            }
        });
        engine.Start();
        try
        {
            Task last = budget.WaitForSpaceAsync();
            for (var turn = 0; turn < turns; turn++)
            {
                bool wasDone = last.IsCompleted;
                Task next = budget.WaitForSpaceAsync();
                // Its waiter would spin, and on the engine thread nothing could free space any more.
                Assert.False(wasDone && ReferenceEquals(last, next), $"turn {turn}: the task of an earlier turn was done, and is waited for again");
                last = next;
            }
        }
        finally
        {
            Volatile.Write(ref isOver, true);
            engine.Join();
        }
    }

    [Fact]
    [Trait("Category", "Long")]
    public void Sender_refused_while_space_is_freed_is_notified()
    {
        // Less than the low-water mark is buffered, yet the next message is refused: only that refusal shows that a sender is waiting.
        const long waiting = 200, message = 900;
        var budget = new SendBudget(Limit, Low);
        long settled = 0;
        bool isTaken = false, isTold = false;
        Assert.True(budget.TryCharge(waiting));
        Race(
            rounds: 300_000,
            () => isTaken = budget.TryCharge(message),
            () => isTold = budget.Settle(settled += waiting),
            () =>
            {
                Assert.True(isTaken || isTold, "refused, and never told that there is room");
                if (isTaken)
                    budget.Settle(settled += message);
                Assert.True(budget.TryCharge(waiting));
            });
    }

    /// <summary>Races the two steps repeatedly with varying offsets, and checks the result each time.</summary>
    private static void Race(int rounds, Action one, Action other, Action look)
    {
        const int over = int.MaxValue;
        int turn = 0, done = 0;
        var thread = new Thread(() =>
        {
            for (var round = 1; Await(ref turn, round) != over; round++)
            {
                other();
                Volatile.Write(ref done, round);
            }
        });
        thread.Start();
        try
        {
            for (var round = 1; round <= rounds; round++)
            {
                Volatile.Write(ref turn, round);
                for (int pause = round % 256; pause > 0; pause--)
                    Volatile.Read(ref turn);
                one();
                Await(ref done, round);
                look();
            }
        }
        finally
        {
            Volatile.Write(ref turn, over);
            thread.Join();
        }
    }

    private static int Await(ref int value, int least)
    {
        var spin = default(SpinWait);
        int seen;
        while ((seen = Volatile.Read(ref value)) < least)
            spin.SpinOnce(sleep1Threshold: -1);
        return seen;
    }
}
