using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>A managed network whose machines die with durable messages in flight.</summary>
public abstract class ReplacementSpec() : ManagedSpec("peerpigeon.storage.queue-window = 16")
{
    protected static readonly TimeSpan Day = TimeSpan.FromDays(1);

    protected static string? WarningAt(TestPeer peer) => ViewOf(peer).Queue.Snapshot.Warning;

    protected string Replace(string name, TestPeer? admin = null) =>
        World.Run(() => (admin ?? Office).Mesh.Roster.InviteAsync(name, [], replace: true));

    protected void SellAndDie(TestPeer till, int count, TimeSpan? lifetime = null)
    {
        Office.Leave();
        foreach (int sale in Enumerable.Range(0, count))
            World.Run(() => till.Mesh.EnqueueAsync(To.Name("office"), "sales.till", sale, lifetime ?? Day));
        World.Run(() => till.Mesh.Storage.WaitForCopiesAsync(1, TimeSpan.FromMinutes(1)));
        till.Crash();
    }
}
