using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Files;

/// <summary>
/// The settings, clock and rate limit shared by the outgoing streams of one mesh. It is thread-safe, because streams run in their callers' tasks.
/// </summary>
/// <param name="mesh">The settings, and the source of ids.</param>
/// <param name="scheduler">Runs delays, in virtual time in simulations.</param>
/// <param name="log">Logs failures that no caller awaits any more.</param>
internal sealed class StreamContext(MeshContext mesh, IMeshClock clock, IScheduler scheduler, ILoggingAdapter log)
{
    private readonly Lock _gate = new();
    private Random? _random;

    public StreamSettings Settings => mesh.Settings.Stream;

    public MonotonicTime Now => clock.Now;

    public ILoggingAdapter Log => log;

    /// <summary>The limit of all streams together; null if there is none.</summary>
    public Throttle? Throttle { get; } = mesh.Settings.Stream.MaxRate > 0 ? new(mesh.Settings.Stream.MaxRate) : null;

    public FileSlots Slots { get; } = new(mesh.Settings.Stream.Outgoing);

    public string NewId()
    {
        Span<byte> bytes = stackalloc byte[FrameId.ByteLength];
        lock (_gate)
        {
            _random ??= mesh.Ports.NewRandom();
            _random.NextBytes(bytes);
        }

        return $"stream-{Convert.ToHexStringLower(bytes)}";
    }

    public Task DelayAsync(TimeSpan delay, CancellationToken stop) => scheduler.DelayAsync(delay, stop);
}
