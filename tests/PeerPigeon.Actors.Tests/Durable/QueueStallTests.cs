namespace PeerPigeon.Actors.Tests;

[Trait("Tier", "Commit")]
public sealed class QueueStallTests : DurableSpec
{
    private const double Limit = 600;

    [Theory, InlineData(true), InlineData(false)]
    public void Message_that_waits_too_long_for_a_present_member_is_reported_until_it_runs(bool isWork)
    {
        Serve(Edge, seconds: 240, options: new() { MaxConcurrency = 1 });
        EnqueuedMessage[] sent = [.. Enumerable.Range(0, 4).Select(value => Enqueue(value, to: isWork ? To.Any : To.Name("edge")))];
        Pass(Limit - 10);
        Assert.Empty(WarningsOf(Office));

        Pass(20);
        Assert.Contains("have been due for more than 10 minutes, although", Assert.Single(WarningsOf(Office)), StringComparison.Ordinal);

        Pass(120);
        AwaitReceipt(sent[^1]);
        Pass(5);
        Assert.Empty(WarningsOf(Office));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Absence_is_no_stall_and_neither_is_its_backlog(bool isWork)
    {
        To to = isWork ? To.Any : To.Name("edge");
        Serve(Edge);
        AwaitReceipt(Enqueue(0, to: to));
        Edge.Leave();
        Pass(10);
        for (var value = 1; value <= 3; value++)
            Enqueue(value, seconds: 86_400, to: to);

        Pass(10 * Limit);
        Assert.Empty(WarningsOf(Office));

        Edge.Start();
        Serve(Edge, seconds: 100, options: new() { MaxConcurrency = 1 });
        Pass(60);
        Assert.Empty(WarningsOf(Office));
    }

    [Theory, InlineData("*"), InlineData("role=pinter")]
    public void Work_that_no_worker_has_ever_matched_is_reported(string selection)
    {
        Serve(Edge, "orders");
        Enqueue(1, "ordres", to: To.ParseGroup(selection));

        Pass(Limit + 10);

        Assert.Contains("no worker has matched them", Assert.Single(WarningsOf(Office)), StringComparison.Ordinal);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Message_that_is_not_due_is_no_stall(bool isWork)
    {
        To to = isWork ? To.Any : To.Name("edge");
        Edge.Mesh.Handle<int, int>("work", (_, message, _) =>
        {
            message.RetryAfter(TimeSpan.FromHours(1));
            return Task.FromResult(0);
        });
        Enqueue(1, to: to);
        Enqueue(2, to: to, options: new() { NotBefore = World.Time.GetUtcNow().AddMinutes(50) });

        Pass(2 * Limit);

        Assert.Empty(WarningsOf(Office));
    }
}
