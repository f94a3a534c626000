using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Internal.Base.Runtime;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Internal.Features.Files;

/// <summary>
/// The settings, clock and rate limit shared by the outgoing streams of one mesh. It is thread-safe, because streams run in their callers' tasks.
/// </summary>
/// <param name="mesh">The settings, and the source of ids.</param>
/// <param name="scheduler">The clock of the actors, which is virtual in simulations.</param>
/// <param name="log">Logs failures that no caller awaits any more.</param>
internal sealed class StreamContext(MeshContext mesh, IScheduler scheduler, ILoggingAdapter log)
{
    private readonly Lock _gate = new();
    private readonly MonotonicTime _time = MonotonicTime.Of(scheduler);
    private Random? _random;

    public StreamSettings Settings => mesh.Settings.Stream;

    /// <summary>Monotonic time, so that setting the machine's clock neither stalls nor aborts a stream.</summary>
    public DateTimeOffset Now => _time.Now;

    public ILoggingAdapter Log => log;

    /// <summary>The limit of all streams together; null if there is none.</summary>
    public Throttle? Throttle { get; } = mesh.Settings.Stream.MaxRate > 0 ? new(mesh.Settings.Stream.MaxRate) : null;

    public FileSlots Slots { get; } = new(mesh.Settings.Stream.Outgoing);

    public string NewId()
    {
        Span<byte> bytes = stackalloc byte[FrameId.ByteLength];
        lock (_gate)
            (_random ??= mesh.Ports.NewRandom()).NextBytes(bytes);
        return $"stream-{Convert.ToHexStringLower(bytes)}";
    }

    public Task DelayAsync(TimeSpan delay, CancellationToken stop) => scheduler.DelayAsync(delay, stop);
}
