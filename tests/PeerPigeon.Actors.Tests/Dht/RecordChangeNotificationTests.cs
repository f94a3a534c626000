using PeerPigeon.Actors.Mesh;
using PeerPigeon.Actors.Records;
using static PeerPigeon.Actors.Tests.HostedNetwork;

namespace PeerPigeon.Actors.Tests;

/// <summary>Record change notifications while another handler blocks the handler queue.</summary>
public sealed class RecordChangeNotificationTests
{
    [Fact]
    public async Task Last_change_is_notified_however_full_the_queue_is()
    {
        var queue = new HandlerQueue { Capacity = 3 };
        List<string> told = [];
        var leftOut = 0;
        var teller = new RecordChangeNotifier(queue, change => told.Add(change.Key), () => leftOut++);
        using var stuck = new ManualResetEventSlim();
        queue.Run(() => stuck.Wait(HangGuard));

        foreach (string change in (string[])["1", "2", "3", "4", "5"])
            teller.Notify(new(change, null));
        int leftOutThen = leftOut;
        stuck.Set();
        await AllHaveRunAsync(queue);
        teller.Notify(new("6", null));
        await AllHaveRunAsync(queue);

        Assert.Equal(["1", "2", "5", "6"], told);
        Assert.Equal(2, leftOutThen);
    }

    private static Task AllHaveRunAsync(HandlerQueue queue)
    {
        var all = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        queue.Run(all.SetResult);
        return all.Task.WaitAsync(HangGuard);
    }
}
