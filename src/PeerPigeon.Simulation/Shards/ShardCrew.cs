using System.Runtime.ExceptionServices;
using PeerPigeon.ActorKernel;

#pragma warning disable RS0030 // the one place where a simulation has more than one thread

namespace PeerPigeon.Simulation;

/// <summary>Runs the shards of a world on the calling thread and on helper threads. The world itself stays on the calling thread.</summary>
/// <remarks>
/// Time advances in slices. The world applies a slice as soon as every shard has run it, and a shard may run a slice as soon as the world has applied
/// everything that can affect it. So a thread that finishes a slice usually finds another one to run.
/// </remarks>
internal sealed class ShardCrew : IDisposable
{
    private readonly Shard[] _shards;
    private readonly DeterministicRuntime _world;
    private readonly Thread[] _helpers;
    private readonly long[] _firstDone;         // per shard, the ticks of its first pending event; read for every event
    private DateTimeOffset _start;
    private DateTimeOffset _end;
    private int _stretches;         // from start to end; 0: nothing to run
    private int _made;              // slices that the world has applied
    private bool _isOver;
    private Exception? _failure;

    public ShardCrew(DeterministicRuntime world, Shard[] shards, int threads)
    {
        _world = world;
        _shards = shards;
        _firstDone = new long[shards.Length];
        _helpers = new Thread[Math.Min(threads, shards.Length) - 1];
        for (var i = 0; i < _helpers.Length; i++)
        {
            _helpers[i] = new(Help) { IsBackground = true, Name = "simulation shards" };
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
            shard.HandIn();
            shard.Ran = 0;
        }

        _start = _world.Now;
        _end = _start + by;
        _made = 0;
        Volatile.Write(ref _stretches, (int)((by.Ticks + Shard.Stretch.Ticks - 1) / Shard.Stretch.Ticks));
        for (var looks = 0; _made < _stretches && Volatile.Read(ref _failure) is null;)
        {
            if (Array.TrueForAll(_shards, shard => shard.Ran > _made))
            {
                MakeUp(EndOf(_made + 1));
                Volatile.Write(ref _made, _made + 1);
            }
            else if (!RunOne())
            {
                Wait(looks++);
                continue;
            }

            looks = 0;
        }

        Volatile.Write(ref _stretches, 0);
        for (var looks = 0; Array.Exists(_shards, shard => shard.IsTaken); looks++)
            Wait(looks);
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
        while (MakeUp(_world.Now));
    }

    public void Dispose()
    {
        Volatile.Write(ref _isOver, true);
        foreach (Thread helper in _helpers)
            helper.Join();
        foreach (Shard shard in _shards)
            shard.End();
    }

    private DateTimeOffset EndOf(int stretch)
    {
        DateTimeOffset end = _start + (stretch * Shard.Stretch);
        return end < _end ? end : _end;
    }

    // A slice takes less than a millisecond, so spinning is cheaper than being woken. The wait between two calls of Advance can be longer.
    private static void Wait(int looks)
    {
        if (looks < 2_000)
            Thread.SpinWait(10);
        else if (looks < 20_000)
            Thread.Yield();
        else
            Thread.Sleep(1);
    }

    private void Help()
    {
        for (var looks = 0; !Volatile.Read(ref _isOver);)
        {
            if (RunOne())
                looks = 0;
            else
                Wait(looks++);
        }
    }

    /// <summary>Runs the next slice of the shard that is furthest behind, if any shard may proceed.</summary>
    private bool RunOne()
    {
        int last = Math.Min(Volatile.Read(ref _stretches), Volatile.Read(ref _made) + Shard.Ahead);
        Shard? next = null;
        foreach (Shard shard in _shards)
        {
            if (!shard.IsTaken && shard.Ran < last && (next is null || shard.Ran < next.Ran))
                next = shard;
        }

        if (next is null || !next.TryTake())
            return false;
        try
        {
            // Another thread may have run it meanwhile, or the advance may have ended.
            if (next.Ran < Math.Min(Volatile.Read(ref _stretches), Volatile.Read(ref _made) + Shard.Ahead))
            {
                next.Run(EndOf(next.Ran + 1));
                next.Ran++;
            }
        }
        catch (Exception failure)
        {
            Interlocked.CompareExchange(ref _failure, failure, null);
        }
        finally
        {
            next.Leave();
        }

        return true;
    }

    // Applies the shards' events in time order. Ties go to the shard with the lower index.
    private bool MakeUp(DateTimeOffset until)
    {
        for (var i = 0; i < _shards.Length; i++)
            _firstDone[i] = _shards[i].FirstDone.UtcTicks;

        var any = false;
        long now = _world.Now.UtcTicks, end = until.UtcTicks;
        for (int first = First(); _firstDone[first] <= end; first = First())
        {
            any = true;
            if (_firstDone[first] > now)
            {
                _world.Advance(TimeSpan.FromTicks(_firstDone[first] - now));
                now = _firstDone[first];
            }

            _shards[first].MakeUp();
            _firstDone[first] = _shards[first].FirstDone.UtcTicks;
        }

        if (until > _world.Now)
            _world.Advance(until - _world.Now);
        else if (any)
            _world.RunUntilIdle();
        foreach (Shard shard in _shards)
            shard.HandIn();
        return any;
    }

    private int First()
    {
        var first = 0;
        for (var i = 1; i < _firstDone.Length; i++)
            first = _firstDone[i] < _firstDone[first] ? i : first;
        return first;
    }
}
