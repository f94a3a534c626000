using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Clocks that are wrong for a while. The small window leaves most messages on the disk.</summary>
[Trait("Tier", "Commit")]
public sealed class DurableClockTests() : DurableSpec("peerpigeon.storage.queue-window = 2")
{
    [Theory, InlineData(false), InlineData(true)]
    public void Correcting_a_dead_clock_leaves_waiting_messages_their_lifetime(bool isWork)
    {
        Edge.Leave();
        Office.ClockOffset = TimeSpan.FromDays(-365 * 20);
        Restart(Office);
        for (var i = 0; i < 6; i++)
            Enqueue(i, seconds: i is 0 or 4 ? 200 : 900, to: isWork ? To.Any : Edge.Id);

        Office.ClockOffset = TimeSpan.Zero;
        Enqueue(6, to: isWork ? To.Any : Edge.Id);
        Pass(300);
        Edge.Start();
        List<int> received = Serve(Edge, options: new() { MaxConcurrency = 1 });
        Pass(60);

        Assert.Equal([1, 2, 3, 5, 6], received);
        Assert.Equal(2, UsageOf(Office).Outgoing.Sum(depth => depth.Failed));
    }

    [Theory, InlineData(20, false), InlineData(20, true), InlineData(2, false)]
    public void Correcting_a_dead_clock_between_two_runs_starts_the_lifetime_again_once(int yearsBehind, bool isWork)
    {
        To to = isWork ? To.Any : Edge.Id;
        Edge.Leave();
        if (yearsBehind == 2)
            Cancel(Enqueue(-1));      // shows that the clock was later before
        Office.ClockOffset = TimeSpan.FromDays(-365 * yearsBehind);
        Restart(Office);
        for (var i = 0; i < 6; i++)
            Enqueue(i, seconds: i is 0 or 4 ? 200 : 900, to: to);

        Office.ClockOffset = TimeSpan.Zero;
        Restart(Office);
        Enqueue(6, to: to);
        Pass(150);
        Restart(Office);
        Pass(100);
        Edge.Start();
        List<int> received = Serve(Edge, options: new() { MaxConcurrency = 1 });
        Pass(60);

        Assert.Equal([1, 2, 3, 5, 6], received);
        Assert.Equal(2, UsageOf(Office).Outgoing.Sum(depth => depth.Failed));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Custodian_that_starts_with_a_clock_ahead_keeps_its_copies_until_that_is_confirmed(bool isCorrected)
    {
        Edge.Leave();
        for (var i = 0; i < 5; i++)
            Enqueue(i, seconds: 86_400);
        AwaitCopies(1);
        Office.Crash();

        Carrier.ClockOffset = TimeSpan.FromDays(30);
        Restart(Carrier);
        Pass(600);
        if (isCorrected)
            Carrier.ClockOffset = TimeSpan.Zero;
        Pass(3300);
        Edge.Start();
        List<int> received = Serve(Edge);
        Pass(60);

        Assert.Equal(Enumerable.Range(0, isCorrected ? 5 : 0), received);
        Assert.Equal(0, Bodies(Carrier));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Clock_that_is_briefly_ahead_erases_no_deduplication_key(bool isForAll)
    {
        CallOptions once = new() { DeduplicationKey = "sale-1" };
        To to = isForAll ? To.All : Edge.Id;
        Serve(Edge);
        Serve(Carrier);
        AwaitReceipt(Enqueue(1, to: to, options: once));

        Office.ClockOffset = TimeSpan.FromDays(30);
        Restart(Office);
        Pass(600);
        Office.ClockOffset = TimeSpan.Zero;

        Assert.True(Enqueue(1, to: to, options: once).IsDuplicate);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Copies_that_the_addressee_would_skip_as_expired_are_not_confirmed(bool isCorrected)
    {
        Edge.Leave();
        Office.ClockOffset = TimeSpan.FromDays(-365 * 20);
        Restart(Office);
        for (var i = 0; i < 5; i++)
            Enqueue(i);
        if (isCorrected)
            Office.ClockOffset = TimeSpan.Zero;

        Assert.Contains("correct the clock", Fails(MeshErrors.NotAcknowledged, () => AwaitCopies(1)).Message, StringComparison.Ordinal);
        Edge.Start();
        AwaitCopies(1);
    }

    [Fact]
    public void Copies_count_once_the_clock_of_their_custodian_is_corrected()
    {
        Edge.Leave();
        Carrier.ClockOffset = TimeSpan.FromDays(2);
        Enqueue(1);
        Fails(MeshErrors.NotAcknowledged, () => AwaitCopies(1));

        Carrier.ClockOffset = TimeSpan.Zero;

        AwaitCopies(1);
    }

    [Fact]
    public void Document_that_its_holder_hides_as_expired_is_not_confirmed()
    {
        Edge.Leave();
        Office.Leave();
        TestPeer till = AddWithDisk("till");
        till.ClockOffset = TimeSpan.FromDays(-365 * 20);
        Restart(till);
        Pass(15);
        World.Run(() => till.Mesh.Storage.StoreAsync("offer", 1, new() { Space = DocumentSpace.Shared, TimeToLive = TimeSpan.FromDays(1) }));

        Fails(MeshErrors.NotAcknowledged, () => World.Run(() => till.Mesh.Storage.WaitForCopiesAsync(1, TimeSpan.FromSeconds(30))));
    }

    [Fact]
    public void Clock_that_is_briefly_ahead_erases_no_outcome()
    {
        EnqueuedMessage sent = Enqueue(1);
        Pass(5);
        Action restore = Office.State!.Disk.BackUp();
        Serve(Edge);
        AwaitReceipt(sent);
        Pass(5);
        Office.Crash();

        Edge.ClockOffset = TimeSpan.FromDays(30);
        Restart(Edge);
        Pass(600);
        Edge.ClockOffset = TimeSpan.Zero;
        List<int> repeated = Serve(Edge);
        restore();
        Office.Start();
        AwaitReceipt(sent);

        Assert.Empty(repeated);
    }
}
