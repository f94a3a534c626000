using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.TestKit;

/// <summary>Injects the faults of a schedule from inside the world. Each method returns the handle that ends its fault.</summary>
internal sealed class FaultEffects(TestWorld world)
{
    /// <summary>The time from the stop of one replica to that of the next.</summary>
    public static readonly TimeSpan DeploymentStep = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan DeploymentDowntime = TimeSpan.FromSeconds(2);

    public static IDisposable Crash(TestProcess process, bool isNoticed)
    {
        process.Crash(isNoticed);
        return new Cleanup(process.Start);
    }

    public static IDisposable Crash(TestHub hub)
    {
        hub.Crash();
        return new Cleanup(hub.Start);
    }

    public static IDisposable SetClock(TestProcess process, TimeSpan jump)
    {
        process.Meshes.ClockOffset += jump;
        return new Cleanup(() => process.Meshes.ClockOffset -= jump);
    }

    /// <summary>Crashes a process in the instant in which it handles its next message, or after a time without one.</summary>
    /// <remarks>Handlers take no virtual time, so a crash at a random moment would almost never fall between a write and its confirmation.</remarks>
    /// <param name="turns">For how many turns of the world, or commands of a database, the handling may go on first.</param>
    public IDisposable CrashWhileHandling(TestProcess process, bool isNoticed, int turns, TimeSpan atLatest)
    {
        TaskCompletionSource due = new();
        process.Received += OnDue;
        return CrashWhen(due, process, isNoticed, turns, atLatest, () => process.Received -= OnDue);

        void OnDue() => due.TrySetResult();
    }

    /// <summary>Crashes a host right after some more commits, or after a time without them.</summary>
    /// <remarks>That finds two writes that belong in one transaction, and a repetition that has an effect.</remarks>
    public IDisposable CrashAfterCommits(TestProcess process, bool isNoticed, int commits, TimeSpan atLatest)
    {
        TaskCompletionSource due = new();
        process.Committed += OnCommitted;
        return CrashWhen(due, process, isNoticed, turns: 0, atLatest, () => process.Committed -= OnCommitted);

        void OnCommitted()
        {
            if (--commits == 0)
                due.TrySetResult();
        }
    }

    /// <remarks>A replica that is being replaced when the fault ends still restarts.</remarks>
    public IDisposable Deploy(TestProcess[] replicas)
    {
        bool hasEnded = false;
        _ = world.Begin(async () =>
        {
            foreach (TestProcess replica in replicas.TakeWhile(_ => !hasEnded).Where(replica => replica.IsRunning))
            {
                await replica.Leave();
                await Task.Delay(DeploymentDowntime, world.Time);
                replica.Start();
                await Task.Delay(DeploymentStep - DeploymentDowntime, world.Time);
            }
        });
        return new Cleanup(() => hasEnded = true);
    }

    public IDisposable Partition(TestProcess[] island) => world.FollowIds(() => IdsOf(island), world.Links.Partition);

    public IDisposable PartitionOneWay(TestProcess[] island) => world.FollowIds(() => IdsOf(island), world.Links.PartitionOneWay);

    public IDisposable Disconnect(TestProcess process) =>
        world.FollowIds(() => IdsOf([process]), _ => Cleanup.Of(process.Meshes.Peers.Select(peer => peer.BeginOutage())));

    public IDisposable SlowDown(TestProcess process, long bytesPerSecond)
    {
        return world.FollowIds(() => IdsOf([process]), ids => Cleanup.Of(ids.Select(Limit)));

        Cleanup Limit(PeerId id)
        {
            Action restore = world.Links.SaveBandwidth(id);
            world.Links.LimitBandwidth(id, bytesPerSecond, bytesPerSecond);
            return new Cleanup(restore);
        }
    }

    public IDisposable LosePackets(double share)
    {
        InMemoryNetwork links = world.Links;
        double before = links.Options.PacketLoss;
        links.Options = links.Options with { PacketLoss = Math.Max(share, before) };
        return new Cleanup(() => links.Options = links.Options with { PacketLoss = before });
    }

    private Cleanup CrashWhen(TaskCompletionSource due, TestProcess process, bool isNoticed, int turns, TimeSpan atLatest, Action unsubscribe)
    {
        bool hasEnded = false;
        ITimer timer = world.Time.CreateTimer(_ => due.TrySetResult(), state: null, atLatest, Timeout.InfiniteTimeSpan);
        _ = world.Begin(async () =>
        {
            await due.Task;
            for (int turn = 0; turn < turns; turn++)
            {
                if (process.UsesDatabase)
                    await Task.Delay(TestDatabase.Latency, world.Time);
                else
                    await Task.Yield();
            }

            if (!hasEnded)
                process.Crash(isNoticed);
        });
        return new Cleanup(() =>
        {
            hasEnded = true;
            unsubscribe();
            timer.Dispose();
            process.Start();
        });
    }

    private static IEnumerable<PeerId> IdsOf(TestProcess[] processes) =>
        processes.SelectMany(process => process.Meshes.Peers).Select(peer => peer.Id);
}
