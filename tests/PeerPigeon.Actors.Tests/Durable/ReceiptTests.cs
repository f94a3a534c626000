namespace PeerPigeon.Actors.Tests;

/// <summary>A success is reported over the session, and is stored as a receipt only if that fails.</summary>
public sealed class ReceiptTests : DurableSpec
{
    [Theory]
    [InlineData("stays")]
    [InlineData("crashes")]
    [InlineData("stops")]
    public void Report_to_a_sender_that_has_just_lost_power_reaches_it_through_a_custodian(string addressee)
    {
        List<int> started = Serve(Edge, seconds: 1);
        EnqueuedMessage sent = Enqueue(1, seconds: 60);
        World.WaitUntil(() => started.Count == 1);
        Office.Crash(isNoticed: false);
        Pass(1.5);
        if (addressee == "crashes")
            Edge.Crash();
        if (addressee == "stops")
            Edge.Leave();
        if (!Edge.IsRunning)
            Edge.Start();
        Pass(300);
        Edge.Leave();

        Office.Start();
        Pass(60);

        Assert.Equal(QueueState.Handled, Describe(sent).State);
        Assert.Equal(0, Bodies(Edge));
    }

    [Fact]
    public void Worker_that_switches_its_network_keeps_an_unconfirmed_success()
    {
        List<int> started = Serve(Office, seconds: 1);
        EnqueuedMessage sent = World.Run(() => Edge.Mesh.EnqueueAsync(To.Any, "work", 1, TimeSpan.FromSeconds(60)));
        World.WaitUntil(() => started.Count == 1);
        Edge.Crash(isNoticed: false);
        Switch("other");
        Pass(120);

        Switch("fleet");
        Edge.Start();
        Pass(60);

        Assert.Equal(QueueState.Handled, World.Run(() => Edge.Mesh.Queue.GetAsync(sent.MessageId)).State);
    }

    [Fact]
    public void Messages_of_one_segment_keep_their_own_expiry_cancellation_attempts_and_outcome()
    {
        EnqueuedMessage[] sent = World.Run(() => Task.WhenAll(Enumerable.Range(0, 5).Select(number => Office.Mesh.EnqueueAsync(
            To.Name("edge"), "work", number, TimeSpan.FromSeconds(number == 1 ? 5 : 600), new CallOptions { MaxAttempts = 2 }))));
        Cancel(sent[2]);
        Pass(10);

        Edge.Mesh.Handle<int, int>("work", (number, _) => number == 3 ? throw new InvalidOperationException("broken") : Task.FromResult(0));
        Pass(60);

        Assert.Equal(
            [(QueueState.Handled, 1), (QueueState.Expired, 0), (QueueState.Cancelled, 0), (QueueState.Dead, 2), (QueueState.Handled, 1)],
            sent.Select(Describe).Select(message => (message.State, message.Attempts)));
        Assert.Equal(2, Bodies(Office));
    }
}
