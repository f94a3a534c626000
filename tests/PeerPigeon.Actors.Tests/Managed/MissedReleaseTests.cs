using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>A custodian that has missed a release, and whose check with the addressee ends with that member's removal.</summary>
public sealed class MissedReleaseTests : ReplacementSpec
{
    private readonly TestPeer _custodian, _till;

    public MissedReleaseTests()
    {
        _custodian = Admit("custodian");
        _till = Admit("till");
    }

    private int Copies => _custodian.State!.Disk.QueueBodies;

    [Fact]
    public void Copy_that_a_restarted_sender_does_not_know_of_is_dropped_after_a_removal()
    {
        _till.Crash();
        EnqueuedMessage sent = Command(1);
        AwaitCopies(1);
        Restart(Office);
        Pass(0.05);
        _till.Start();
        Serve(_till);
        AwaitReceipt(sent);
        Pass(3);
        Remove(_till);
        Pass(1);
        Assert.Equal(1, Copies);

        Pass(30);

        Assert.Equal(0, Copies);
    }

    [Fact]
    public void Copy_whose_release_was_lost_is_dropped_after_a_removal()
    {
        EnqueuedMessage sent = Command(1);
        AwaitCopies(2);
        _custodian.Crash(isNoticed: false);
        Serve(_till);
        AwaitReceipt(sent);
        Remove(_till);
        _custodian.Start();
        Pass(60);

        Assert.Equal(0, Copies);
    }

    [Fact]
    public void Copies_of_dead_letters_stay_until_these_are_purged_while_later_handled_ones_are_dropped()
    {
        for (var i = 0; i < 70; i++)
            Command(i, "unread");
        EnqueuedMessage[] handled = [.. Enumerable.Range(0, 70).Select(value => Command(value))];
        AwaitCopies(2);
        _custodian.Crash();
        Serve(_till);
        Array.ForEach(handled, AwaitReceipt);
        Remove(_till);
        _custodian.Start();
        Pass(60);
        Assert.Equal(70, Copies);

        World.Run(() => Office.Mesh.Queue.PurgeFailedAsync());
        Pass(660);

        Assert.Equal(0, Copies);
    }

    [Fact]
    public void Copy_stays_while_its_sender_is_away_and_is_dropped_when_that_returns()
    {
        EnqueuedMessage sent = Command(1);
        AwaitCopies(2);
        _custodian.Crash();
        Serve(_till);
        AwaitReceipt(sent);
        Remove(_till);
        _custodian.Start();
        World.WaitUntil(() => !NamesAt(_custodian).Contains("till"));
        Office.Crash();
        Pass(3600);
        Assert.Equal(1, Copies);

        Office.Start();
        Pass(60);

        Assert.Equal(0, Copies);
    }

    [Fact]
    public void Copy_of_a_message_that_waits_for_a_successor_stays()
    {
        Command(1);
        AwaitCopies(2);
        Replace("till");
        Pass(3600);

        Assert.Equal(1, Copies);
    }

    private EnqueuedMessage Command(int value, string topic = "work") =>
        World.Run(() => Office.Mesh.EnqueueAsync(To.Name("till"), topic, value, Day));

    private void AwaitCopies(int members) => World.Run(() => Office.Mesh.Storage.WaitForCopiesAsync(members, TimeSpan.FromMinutes(1)));

    private void AwaitReceipt(EnqueuedMessage message) => World.Run(() => Office.Mesh.WaitForReceiptAsync(message.MessageId));
}
