using System.Collections.Concurrent;
using System.Net.Sockets;

namespace PeerPigeon.WebRtc;

/// <summary>
/// The event loop of one or more endpoints. It waits for their sockets, posted work and deadlines, and runs the engines that have something to do.
/// The thread ends with its last engine.
/// </summary>
internal sealed class EngineThread
{
    /// <summary>The limit of the threads that the sharing endpoints of a process use together.</summary>
    public static readonly int MaxShared = Math.Clamp(Environment.ProcessorCount, 2, 8);

    /// <summary>Microseconds between runs of all engines, which bounds the delay if a wake-up is lost.</summary>
    private const long SweepInterval = 1_000_000;

    private static readonly TimeSpan SocketErrorBackoff = TimeSpan.FromMilliseconds(10);
    private static readonly Lock Gate = new();
    private static readonly List<EngineThread> Shared = [];

    private readonly ISocketPoller _poller;
    private readonly ConcurrentQueue<RtcEngine> _added = new();
    private readonly List<Slot> _slots = [];
    private readonly long _began = TimeProvider.System.GetTimestamp();
    private long _nextSweep;
    private int _reservations;      // guarded by Gate

    private EngineThread(ISocketPoller poller) => _poller = poller;

    /// <summary>Chooses the thread of a new engine, which must then be passed to <see cref="Add"/>.</summary>
    public static EngineThread Reserve(RtcOptions options)
    {
        lock (Gate)
        {
            EngineThread thread = options.SharesThread && Shared.Count == MaxShared ? Shared.MinBy(one => one._reservations)! : Start(options);
            thread._reservations++;
            return thread;
        }
    }

    public void Add(RtcEngine engine)
    {
        _added.Enqueue(engine);
        Wake();
    }

    public void Wake() => _poller.Wake();

    private static EngineThread Start(RtcOptions options)
    {
        EngineThread thread = new(options.CreatePoller());
        new Thread(thread.Run) { IsBackground = true, Name = "webrtc" }.UnsafeStart();
        if (options.SharesThread)
            Shared.Add(thread);
        return thread;
    }

    private long Now() => TimeProvider.System.GetElapsedTime(_began).Ticks / TimeSpan.TicksPerMicrosecond;

    private void Run()
    {
        while (true)
        {
            AdoptEngines();
            long due = RunEngines();
            int ended = _slots.RemoveAll(static slot => slot.HasEnded);
            if (ended > 0)
            {
                if (Release(ended) == 0)
                    break;
                WatchSockets();
            }

            Wait(Math.Max(0, due - Now()));
        }

        _poller.Dispose();
    }

    private void AdoptEngines()
    {
        if (_added.IsEmpty)
            return;
        while (_added.TryDequeue(out RtcEngine? engine))
            _slots.Add(new Slot(engine));
        WatchSockets();
    }

    /// <returns>The earliest deadline.</returns>
    private long RunEngines()
    {
        long now = Now();
        bool runsAll = now >= _nextSweep;
        if (runsAll)
            _nextSweep = now + SweepInterval;

        long earliest = _nextSweep;
        for (var i = 0; i < _slots.Count; i++)
        {
            Slot slot = _slots[i];
            bool isReadable = _poller.IsReadable(i);
            bool isDue = runsAll || slot.Due <= now;
            if (isReadable || isDue || slot.Engine.HasWork)
            {
                long? idleTime = slot.Engine.RunIteration(isReadable);
                slot.HasEnded = idleTime is null;
                slot.Due = Now() + Math.Min(idleTime ?? SweepInterval, SweepInterval);
            }

            earliest = Math.Min(earliest, slot.Due);
        }

        return earliest;
    }

    private void WatchSockets() => _poller.Watch([.. _slots.Select(slot => slot.Engine.Socket)]);

    /// <returns>The number of engines that remain.</returns>
    private int Release(int engines)
    {
        lock (Gate)
        {
            _reservations -= engines;
            if (_reservations == 0)
                Shared.Remove(this);
            return _reservations;
        }
    }

    private void Wait(long timeout)
    {
        try
        {
            _poller.Wait(timeout);
        }
        catch (SocketException e)
        {
            // Out of memory or file descriptors. That is temporary, and an exception on this thread would end the process.
            _slots.FirstOrDefault()?.Engine.Warnings.ReportFault(e);
            Thread.Sleep(SocketErrorBackoff);
        }
    }

    private sealed class Slot(RtcEngine engine)
    {
        public RtcEngine Engine => engine;

        public long Due { get; set; }

        public bool HasEnded { get; set; }
    }
}
