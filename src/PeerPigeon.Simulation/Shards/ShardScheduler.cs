using System.Runtime.ExceptionServices;
using PeerPigeon.ActorKernel;

#pragma warning disable RS0030 // the one place where a simulation has more than one thread

namespace PeerPigeon.Simulation;

/// <summary>Runs the shards of a world on the calling thread and on helper threads. The world itself stays on the calling thread.</summary>
/// <remarks>
/// Time advances in slices. The world applies a slice as soon as every shard has run it, and a shard may run a slice as soon as the world has applied
/// everything that can affect it. So a thread that finishes a slice usually finds another one to run.
/// </remarks>
internal sealed class ShardScheduler : IDisposable
{
    private readonly Shard[] _shards;
    private readonly DeterministicRuntime _world;
    private readonly Thread[] _helpers;
    private readonly long[] _firstOutboundAt;         // per shard, the ticks of its first pending event; read for every event
    private DateTimeOffset _start;
    private DateTimeOffset _end;
    private int _slices;         // from start to end; 0: nothing to run
    private int _applied;              // slices that the world has applied
    private bool _isOver;
    private Exception? _failure;

    public ShardScheduler(DeterministicRuntime world, Shard[] shards, int threads)
    {
        _world = world;
        _shards = shards;
        _firstOutboundAt = new long[shards.Length];
        _helpers = new Thread[Math.Min(threads, shards.Length) - 1];
        for (var i = 0; i < _helpers.Length; i++)
        {
            _helpers[i] = new(RunHelperLoop) { IsBackground = true, Name = "simulation shards" };
            _helpers[i].Start();
        }
    }

    public long Steps => _shards.Sum(shard => shard.Runtime.Steps);

    public Shard this[int peer] => _shards[peer % _shards.Length];

    /// <summary>Advances time in the shards and in the world.</summary>
    public void Advance(TimeSpan by)
    {
        foreach (Shard shard in _shards)
        {
            shard.PublishInbound();
            shard.SlicesRun = 0;
        }

        _start = _world.Now;
        _end = _start + by;
        _applied = 0;
        Volatile.Write(ref _slices, (int)((by.Ticks + Shard.Slice.Ticks - 1) / Shard.Slice.Ticks));
        for (var spins = 0; _applied < _slices && Volatile.Read(ref _failure) is null;)
        {
            if (Array.TrueForAll(_shards, shard => shard.SlicesRun > _applied))
            {
                ApplyOutbound(EndOf(_applied + 1));
                Volatile.Write(ref _applied, _applied + 1);
            }
            else if (!RunOne())
            {
                Wait(spins++);
                continue;
            }

            spins = 0;
        }

        Volatile.Write(ref _slices, 0);
        for (var spins = 0; Array.Exists(_shards, shard => shard.IsTaken); spins++)
            Wait(spins);
        if (_failure is { } failure)
            ExceptionDispatchInfo.Throw(failure);
    }

    /// <summary>Runs the shards and the world until all are idle, without advancing time.</summary>
    public void Settle()
    {
        do
        {
            foreach (Shard shard in _shards)
                shard.Settle();
        }
        while (ApplyOutbound(_world.Now));
    }

    public void Dispose()
    {
        Volatile.Write(ref _isOver, true);
        foreach (Thread helper in _helpers)
            helper.Join();
        foreach (Shard shard in _shards)
            shard.End();
    }

    private DateTimeOffset EndOf(int slice)
    {
        DateTimeOffset end = _start + (slice * Shard.Slice);
        return end < _end ? end : _end;
    }

    // A slice takes less than a millisecond, so spinning is cheaper than being woken. The wait between two calls of Advance can be longer.
    private static void Wait(int spins)
    {
        if (spins < 2_000)
            Thread.SpinWait(10);
        else if (spins < 20_000)
            Thread.Yield();
        else
            Thread.Sleep(1);
    }

    private void RunHelperLoop()
    {
        for (var spins = 0; !Volatile.Read(ref _isOver);)
        {
            if (RunOne())
                spins = 0;
            else
                Wait(spins++);
        }
    }

    /// <summary>Runs the next slice of the shard that is furthest behind, if any shard may proceed.</summary>
    private bool RunOne()
    {
        int last = Math.Min(Volatile.Read(ref _slices), Volatile.Read(ref _applied) + Shard.MaxSlicesAhead);
        Shard? next = null;
        foreach (Shard shard in _shards)
        {
            if (!shard.IsTaken && shard.SlicesRun < last && (next is null || shard.SlicesRun < next.SlicesRun))
                next = shard;
        }

        if (next is null || !next.TryAcquire())
            return false;
        try
        {
            // Another thread may have run it meanwhile, or the advance may have ended.
            if (next.SlicesRun < Math.Min(Volatile.Read(ref _slices), Volatile.Read(ref _applied) + Shard.MaxSlicesAhead))
            {
                next.Run(EndOf(next.SlicesRun + 1));
                next.SlicesRun++;
            }
        }
        catch (Exception failure)
        {
            Interlocked.CompareExchange(ref _failure, failure, null);
        }
        finally
        {
            next.Release();
        }

        return true;
    }

    // Applies the shards' events in time order. Ties go to the shard with the lower index.
    private bool ApplyOutbound(DateTimeOffset until)
    {
        for (var i = 0; i < _shards.Length; i++)
            _firstOutboundAt[i] = _shards[i].FirstOutboundAt.UtcTicks;

        var any = false;
        long now = _world.Now.UtcTicks, end = until.UtcTicks;
        for (int first = First(); _firstOutboundAt[first] <= end; first = First())
        {
            any = true;
            if (_firstOutboundAt[first] > now)
            {
                _world.Advance(TimeSpan.FromTicks(_firstOutboundAt[first] - now));
                now = _firstOutboundAt[first];
            }

            _shards[first].ApplyNextOutbound();
            _firstOutboundAt[first] = _shards[first].FirstOutboundAt.UtcTicks;
        }

        if (until > _world.Now)
            _world.Advance(until - _world.Now);
        else if (any)
            _world.RunUntilIdle();
        foreach (Shard shard in _shards)
            shard.PublishInbound();
        return any;
    }

    private int First()
    {
        var first = 0;
        for (var i = 1; i < _firstOutboundAt.Length; i++)
            first = _firstOutboundAt[i] < _firstOutboundAt[first] ? i : first;
        return first;
    }
}
