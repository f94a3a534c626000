namespace PeerPigeon.Actors.Tests;

/// <summary>Plans that change: a scheduled message is moved, or its sender is off at its time.</summary>
public sealed class ReschedulingTests : DurableSpec
{
    private readonly List<int> _handled;

    public ReschedulingTests()
    {
        _handled = Serve(Edge, options: new() { Subscriber = "mail", MaxConcurrency = 1 });
        Subscribe<int>(Carrier, "work");
        World.Run(() => Edge.Mesh.Queue.WaitUntilSubscribedAsync());
    }

    public static TheoryData<string> Kinds { get; } = ["named", "work", "all", "event"];

    [Theory, MemberData(nameof(Kinds))]
    public void Cancelled_message_frees_its_key_for_the_replacement(string kind)
    {
        Cancel(Schedule(1, kind, minutes: 1, key: "visit-7"));
        Cancel(Schedule(2, kind, minutes: 1, key: "visit-7"));
        Restart(Office);
        Pass(15);

        EnqueuedMessage moved = Schedule(3, kind, minutes: 2, key: "visit-7");

        Assert.False(moved.IsDuplicate);
        Assert.True(Schedule(4, kind, minutes: 2, key: "visit-7").IsDuplicate);
        AwaitReceipt(moved);
        Assert.Equal([3], _handled);
    }

    [Theory, MemberData(nameof(Kinds))]
    public void Overdue_messages_run_in_the_order_of_their_times(string kind)
    {
        EnqueuedMessage[] sent = [.. ((int[])[3, 1, 4, 2]).Select(minutes => Schedule(minutes, kind, minutes))];
        Office.Leave();
        Pass(300);

        Office.Start();

        Array.ForEach(sent, AwaitReceipt);
        Assert.Equal([1, 2, 3, 4], _handled);
    }

    private static To ToOf(string kind) => kind switch
    {
        "named" => To.Name("edge"),
        "work" => To.Any,
        "all" => To.All,
        _ => To.Subscribers,
    };

    private EnqueuedMessage Schedule(int value, string kind, int minutes, string? key = null) =>
        Enqueue(value, to: ToOf(kind), options: new() { NotBefore = World.Time.GetUtcNow().AddMinutes(minutes), DeduplicationKey = key });
}
