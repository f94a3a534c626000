namespace PeerPigeon.Storage;

/// <summary>
/// A few threads for blocking file I/O, which all meshes of a process share. On the thread pool, a slow flush would hold up the actors.
/// </summary>
internal static class DiskThreads
{
    public const int MaxThreads = 8;

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(5);
    private static readonly Queue<Action> Work = new();      // also the monitor on which the threads wait
    private static int _threads;
    private static int _idleThreads;

    /// <param name="work">Must not throw.</param>
    public static void Run(Action work)
    {
        lock (Work)
        {
            Work.Enqueue(work);
            Monitor.Pulse(Work);
            if (Work.Count <= _idleThreads || _threads == MaxThreads)
                return;
            new Thread(RunUntilIdle) { IsBackground = true, Name = "pigeon-disk" }.UnsafeStart();
            _threads++;
        }
    }

    private static void RunUntilIdle()
    {
        while (Take() is { } work)
            work();
    }

    private static Action? Take()
    {
        lock (Work)
        {
            var hasTimedOut = false;
            _idleThreads++;
            while (Work.Count == 0 && !hasTimedOut)
                hasTimedOut = !Monitor.Wait(Work, IdleTimeout);
            _idleThreads--;

            if (Work.Count > 0)
                return Work.Dequeue();
            _threads--;
            return null;
        }
    }
}
