using PeerPigeon.Actors.Messaging;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Shares the concurrency of each receiver among named messages and work, first come, first served.</summary>
/// <remarks>An attempt is counted only when it has a slot, so a crash does not count against the messages that were waiting.</remarks>
internal sealed class ReceiverSlots(QueueContext context)
{
    private readonly Dictionary<Endpoint, Slots> _endpoints = [];
    private bool _awaitsHost;

    /// <summary>Raised when a run has become long, or a long one has ended.</summary>
    public event Action? LongRunsChanged;

    /// <summary>The slots in use. Other threads read it as a hint.</summary>
    public int Running { get; private set; }

    public ReceiverTurns Turns => field ??= new(context, Wake);

    public static int CapacityOf(Endpoint endpoint) => endpoint is RequestHandler ? endpoint.Options.MaxConcurrency : 1;

    /// <summary>Whether long runs occupy all slots of a receiver.</summary>
    public bool IsStuck(Endpoint endpoint) => _endpoints.GetValueOrDefault(endpoint)?.Long >= CapacityOf(endpoint);

    /// <summary>Whether a message of this sender would start at once. If it lacks only a turn, that is requested.</summary>
    public bool HasRoom(Endpoint endpoint, PeerId sender)
    {
        if (IsFull(endpoint))
            return false;
        bool isOnHold = endpoint is RequestHandler && sender != context.Self && context.ReceivingEndpoints.Hold is { IsCompleted: false };
        return !isOnHold && Turns.TryGet(endpoint);
    }

    public bool IsFull(Endpoint endpoint) => _endpoints.GetValueOrDefault(endpoint)?.Used >= CapacityOf(endpoint);

    public void Take(Endpoint endpoint)
    {
        Of(endpoint).Used++;
        Running++;
    }

    /// <summary>Calls back once, when the receiver may have room. The callback must take a slot at once to keep its turn.</summary>
    public void Await(Endpoint endpoint, Action then)
    {
        if (!Of(endpoint).Waiting.Contains(then))
            Of(endpoint).Waiting.Add(then);
        if (!_awaitsHost && context.ReceivingEndpoints.Hold is { IsCompleted: false } hold)
            _ = WakeWhenReleasedAsync(hold);
    }

    public void StopWaiting(Endpoint endpoint, Action then)
    {
        if (_endpoints.TryGetValue(endpoint, out Slots? slots) && slots.Waiting.Remove(then) && slots.IsIdle)
            _endpoints.Remove(endpoint);
    }

    public void OnLongRun(Endpoint endpoint)
    {
        Of(endpoint).Long++;
        LongRunsChanged?.Invoke();
    }

    public void Release(Endpoint endpoint, bool wasLong)
    {
        Slots slots = Of(endpoint);
        slots.Used--;
        Running--;
        if (wasLong)
        {
            slots.Long--;
            LongRunsChanged?.Invoke();
        }

        Wake(endpoint);
    }

    private Slots Of(Endpoint endpoint)
    {
        if (!_endpoints.TryGetValue(endpoint, out Slots? slots))
        {
            slots = new();
            _endpoints[endpoint] = slots;
        }

        return slots;
    }

    private void Wake(Endpoint endpoint)
    {
        // A callback may queue itself again, so each gets at most one turn.
        for (int turns = Of(endpoint).Waiting.Count; turns > 0 && !IsFull(endpoint) && Of(endpoint).Waiting is [var next, ..] waiting; turns--)
        {
            // Without a turn of the host, the callback would only lose its place.
            if (!Turns.TryGet(endpoint))
                break;
            waiting.RemoveAt(0);
            next();
        }

        if (Of(endpoint).IsIdle)
            _endpoints.Remove(endpoint);
    }

    private async Task WakeWhenReleasedAsync(Task hold)
    {
        _awaitsHost = true;
        await hold;
        context.Clock.Next(() => Array.ForEach([.. _endpoints.Keys], Wake));
    }

    private sealed class Slots
    {
        public int Used { get; set; }

        public int Long { get; set; }

        public List<Action> Waiting { get; } = [];

        public bool IsIdle => Used == 0 && Waiting.Count == 0;
    }
}
