using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Creates the ids of this run's messages. A restored or cloned peer never repeats one, because each stream is random.</summary>
internal sealed class MessageIds(QueueContext context)
{
    private const int MaxStreams = 16_384;

    private readonly Dictionary<To, Dot> _last = [];
    private readonly ClockSteps _steps = new(context.Clock);
    private long _sequence;

    /// <summary>Makes later ids follow a sequence number.</summary>
    public void Observe(long sequence) => _sequence = Math.Max(_sequence, sequence);

    /// <summary>A place in the order behind all earlier ones.</summary>
    public long NextSequence() => _sequence = Math.Max(context.Now, _sequence + 1);

    /// <param name="stream">The addressee or the selection.</param>
    /// <param name="lifetime">Milliseconds until it expires.</param>
    /// <param name="now">The wall clock.</param>
    public DurableId Next(To stream, long lifetime, long now)
    {
        // A machine that was reverted with its memory would repeat its numbers. It notices by its clock.
        if (_steps.Detect() || _last.Count > MaxStreams)
            _last.Clear();

        Dot origin = _last.TryGetValue(stream, out Dot last)
            ? last with { Number = last.Number + 1 }
            : new((ulong)context.Mesh.Ports.NewRandom().NextInt64(1L << 32, long.MaxValue), 1);
        _last[stream] = origin;
        _sequence = Math.Max(now, _sequence + 1);
        return new(_sequence, origin, Math.Min(now + lifetime, DurableId.Never));
    }
}
