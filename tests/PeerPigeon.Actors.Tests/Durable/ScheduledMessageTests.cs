namespace PeerPigeon.Actors.Tests;

/// <summary>The window is so small that messages also pass through every tail.</summary>
[Trait("Tier", "Commit")]
public sealed class ScheduledMessageTests() : DurableSpec("peerpigeon.storage.queue-window = 2")
{
    private readonly List<(TopicMessage<int> Message, DateTimeOffset At)> _runs = [];

    public static TheoryData<string> Kinds { get; } = ["named", "work", "all"];

    private DateTimeOffset Now => World.Time.GetUtcNow();

    private IEnumerable<int> Values => _runs.Select(run => run.Message.Value);

    [Theory, MemberData(nameof(Kinds))]
    public void Runs_when_it_is_due_after_restarts_and_holds_up_no_other(string kind)
    {
        Record();
        DateTimeOffset due = Now.AddSeconds(200.5);
        EnqueuedMessage[] later = [.. Enumerable.Range(10, 5).Select(value => Schedule(value, kind, due))];
        AwaitReceipt(Enqueue(1, to: ToOf(kind), options: new() { StrictOrder = true }));
        Restart(Office);
        AwaitReceipt(Enqueue(2, to: ToOf(kind)));
        Assert.All(later, message => Assert.Equal((QueueState.Waiting, due), (Describe(message).State, Describe(message).NotBefore)));

        Array.ForEach(later, AwaitReceipt);

        Assert.Equal([1, 2, 10, 11, 12, 13, 14], Values.Order());
        Assert.All(_runs.Skip(2), run => Assert.InRange(run.At, due, due.AddSeconds(2)));
        Assert.All(_runs.Skip(2), run => Assert.Equal(due, run.Message.CreatedAt));
        Assert.Equal(later.Select(message => message.MessageId).Order(), _runs.Skip(2).Select(run => run.Message.MessageId).Order());
        Assert.All(UsageOf(Office).Outgoing, depth => Assert.Equal((0, 0, 0L), (depth.Waiting, depth.Scheduled, depth.Bytes)));
    }

    [Theory, MemberData(nameof(Kinds))]
    public void Can_be_listed_found_by_its_key_and_cancelled(string kind)
    {
        Record();
        CallOptions options = new() { NotBefore = Now.AddSeconds(100), DeduplicationKey = "reminder" };
        EnqueuedMessage sent = Enqueue(1, to: ToOf(kind), options: options);
        Restart(Office);
        Pass(15);

        Assert.Equal(sent.MessageId, Enqueue(1, to: ToOf(kind), options: options).MessageId);
        Assert.All(World.Run(() => Office.Mesh.Queue.ListAsync()), listed => Assert.Equal(options.NotBefore, listed.NotBefore));
        Assert.Equal(kind == "all" ? 2 : 1, UsageOf(Office).Outgoing.Sum(depth => depth.Scheduled));
        Fails(MeshErrors.NotAcknowledged, () => AwaitCopies(1));
        Cancel(sent);
        Pass(200);

        Assert.Equal(QueueState.Cancelled, Describe(sent).State);
        Assert.Empty(_runs);
        Assert.Equal(0, World.Peers.Sum(Bodies));
    }

    [Theory, MemberData(nameof(Kinds))]
    public void Sender_that_was_off_at_the_due_time_sends_what_has_not_expired(string kind)
    {
        Record();
        EnqueuedMessage brief = Enqueue(1, seconds: 200, to: ToOf(kind), options: new() { NotBefore = Now.AddSeconds(100) });
        EnqueuedMessage lasting = Schedule(2, kind, Now.AddSeconds(100));
        Office.Leave();
        Pass(300);
        Office.Start();

        AwaitReceipt(lasting);

        Assert.Equal([2], Values);
        Assert.Equal(QueueState.Expired, Describe(brief).State);
        World.Run(() => Office.Mesh.Queue.RetryAsync(brief.MessageId));
        AwaitReceipt(brief);
    }

    [Theory, InlineData("named"), InlineData("work")]
    public void Revived_message_takes_the_new_due_time(string kind)
    {
        EnqueuedMessage first = Enqueue(1, seconds: 5, to: ToOf(kind), options: new() { DeduplicationKey = "job" });
        Fails(MeshErrors.Expired, () => AwaitReceipt(first));
        Pass(10);
        Record();
        DateTimeOffset due = Now.AddSeconds(100);

        AwaitReceipt(Enqueue(2, to: ToOf(kind), options: new() { DeduplicationKey = "job", NotBefore = due }));

        Assert.InRange(Assert.Single(_runs).At, due, due.AddSeconds(2));
    }

    [Fact]
    public void Work_that_becomes_due_does_not_overlap_with_strict_work()
    {
        Record(seconds: 60);
        EnqueuedMessage scheduled = Schedule(1, "work", Now.AddSeconds(20));
        Enqueue(2, to: To.Any, options: new() { StrictOrder = true });

        AwaitReceipt(scheduled);

        Assert.Equal([2, 1], Values);
        Assert.InRange((_runs[1].At - _runs[0].At).TotalSeconds, 60, 62);
    }

    [Fact]
    public void Time_in_the_past_means_now()
    {
        Record();
        Assert.InRange(SecondsOf(() => AwaitReceipt(Schedule(1, "work", DateTimeOffset.MinValue))), 0, 2);
        Assert.InRange(Assert.Single(_runs).Message.CreatedAt!.Value, Now.AddSeconds(-2), Now);
    }

    [Theory, MemberData(nameof(Kinds))]
    public void Contradictions_are_refused(string kind)
    {
        CallOptions soon = new() { NotBefore = Now.AddSeconds(100) };
        CallOptions[] wrong =
        [
            new() { NotBefore = Now.AddHours(1) }, new() { NotBefore = DateTimeOffset.MaxValue }, soon with { StrictOrder = true },
            soon with { OrderingKey = "a" }, new() { OrderingKey = "a", StrictOrder = kind == "work" },
        ];

        Assert.All(wrong, options => Fails(MeshErrors.BadContent, () => Enqueue(1, to: ToOf(kind), options: options)));
        Assert.Equal(0, Bodies(Office));
    }

    [Fact]
    public void Postponed_work_waits_on_the_disk_but_keeps_its_time_and_its_need_for_copies()
    {
        Edge.Mesh.Handle<int, int>("work", (_, job, _) =>
        {
            _runs.Add((job, Now));
            if (job.Attempt == 1)
                job.RetryAfter(TimeSpan.FromMinutes(20));
            return Task.FromResult(0);
        });
        EnqueuedMessage[] sent = [.. Enumerable.Range(0, 10).Select(value => Enqueue(value, to: To.Any))];
        Pass(60);
        Fails(MeshErrors.NotAcknowledged, () => AwaitCopies(1));
        Cancel(sent[9]);
        Restart(Office);

        Pass(1000);
        Array.ForEach(sent[..9], AwaitReceipt);

        Assert.Equal(19, _runs.Count);
        Assert.All(
            _runs.Where(run => run.Message.Value != 9).GroupBy(run => run.Message.Value),
            runs => Assert.InRange((runs.Last().At - runs.First().At).TotalSeconds, 1200, 1203));
    }

    private static To ToOf(string kind) => kind switch
    {
        "named" => To.Name("edge"),
        "work" => To.Any,
        _ => To.All,
    };

    private EnqueuedMessage Schedule(int value, string kind, DateTimeOffset due) =>
        Enqueue(value, to: ToOf(kind), options: new() { NotBefore = due });

    // The carrier handles only what is sent to all.
    private void Record(double seconds = 0)
    {
        Edge.Mesh.Handle<int, int>("work", async (_, message, cancel) =>
        {
            _runs.Add((message, Now));
            await Delay(seconds, cancel);
            return 0;
        });
        Subscribe<int>(Carrier, "work");
    }
}
