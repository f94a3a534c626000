using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Work that takes longer than its <c>WorkTimeout</c>.</summary>
public sealed class WorkTimeoutTests : DurableSpec
{
    [Theory]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [InlineData(false, false)]
    public void Without_cancellation_the_message_is_done_once(bool isWork, bool isStrict)
    {
        List<int> started = Serve(Edge, seconds: 45);
        EnqueuedMessage sent = Enqueue(1, to: isWork ? To.Any : To.Name("edge"), options: Limit(30, cancels: false) with { StrictOrder = isStrict });

        Pass(60);

        Assert.Equal(QueueState.Handled, Describe(sent).State);
        Assert.Single(started);
    }

    [Fact]
    public void Without_cancellation_another_worker_still_takes_over()
    {
        List<int> first = Serve(Edge, seconds: 3000);
        EnqueuedMessage sent = Enqueue(1, to: To.Any, options: Limit(30, cancels: false));
        World.WaitUntil(() => first.Count > 0);
        Serve(Carrier);

        Assert.InRange(SecondsOf(() => AwaitReceipt(sent)), 29, 33);
    }

    [Theory]
    [InlineData(true, 30)]
    [InlineData(true, 600)]
    [InlineData(false, 30)]
    [InlineData(false, 600)]
    public void Repeated_timeouts_are_a_problem_that_names_the_option(bool isWork, int seconds)
    {
        Serve(Edge, seconds: 1.5 * seconds);
        Serve(Carrier, seconds: 1.5 * seconds);
        TestPeer reporter = isWork ? Office : Edge;
        EnqueuedMessage sent = Enqueue(1, to: isWork ? To.Any : To.Name("edge"), options: Limit(seconds, cancels: null));

        Pass((2 * seconds) + 15);
        Assert.Empty(WarningsOf(reporter));
        Pass(seconds);
        Assert.Contains("CancelOnWorkTimeout", Assert.Single(WarningsOf(reporter)), StringComparison.Ordinal);

        Cancel(sent);
        Pass(10);
        Assert.Empty(WarningsOf(reporter));
    }

    private static CallOptions Limit(int seconds, bool? cancels) =>
        new() { WorkTimeout = TimeSpan.FromSeconds(seconds), CancelOnWorkTimeout = cancels };
}
