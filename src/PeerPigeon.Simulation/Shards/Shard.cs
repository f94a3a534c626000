using Akka.Actor;
using PeerPigeon.Core;
using PeerPigeon.Transport;

namespace PeerPigeon.Simulation;

/// <summary>
/// Hosts some peers of a large simulation in a separate actor system, in parallel with the other shards and with the world's hubs and links. Events
/// from the world take effect a few time slices later, so shards never see each other's concurrent work and the outcome does not depend on the
/// threads.
/// </summary>
internal sealed class Shard(SimulatedWorld world, ActorSystem system, ISignatureVerifier verifier) : PeerHost(system, verifier)
{
    /// <summary>The length of a time slice, during which a shard runs independently.</summary>
    public static readonly TimeSpan Slice = TimeSpan.FromMilliseconds(10);

    /// <summary>The number of slices that a shard may run ahead of the world.</summary>
    public const int MaxSlicesAhead = 4;

    /// <summary>
    /// The delay until an event of the world takes effect here. It exceeds the slices that the shard may already have run, even for an event at the
    /// very start of a slice.
    /// </summary>
    private static readonly TimeSpan Delay = (MaxSlicesAhead * Slice) + TimeSpan.FromTicks(1);

    private static readonly Action<ShardLink, LinkFrame> Arriving = static (link, frame) => link.Take(frame);
    private static readonly Action<ShardLink, LinkFrame> Leaving = static (link, frame) => link.Pass(frame);

    private readonly CrossShardQueue _inbound = new();       // from the world to this shard
    private readonly CrossShardQueue _outbound = new();       // from this shard to the world
    private int _isTaken;
    private int _slicesRun;

    /// <summary>The number of slices run during the current advance of time.</summary>
    public int SlicesRun
    {
        get => Volatile.Read(ref _slicesRun);
        set => Volatile.Write(ref _slicesRun, value);
    }

    /// <summary>Whether a thread is running the shard.</summary>
    public bool IsTaken => Volatile.Read(ref _isTaken) != 0;

    /// <summary>The time of the first event that the world has not applied yet; the maximum value if there is none.</summary>
    public DateTimeOffset FirstOutboundAt => _outbound.First;

    /// <summary>Tries to acquire the shard for the calling thread.</summary>
    public bool TryAcquire() => Interlocked.CompareExchange(ref _isTaken, 1, 0) == 0;

    /// <summary>Releases the shard for other threads.</summary>
    public void Release() => Volatile.Write(ref _isTaken, 0);

    public override Func<Random> NewRandom(SeededRandom world) => world.Fork().Fork;

    public override ISignalingConnector Adapt(ISignalingConnector hubs) => new ShardSignaling(this, hubs);

    public override ILinkTransport Adapt(ILinkTransport links) => new ShardTransport(this, links);

    /// <summary>Called by the world: queues an API call of a peer.</summary>
    public override void Begin(Func<Task> action) => PostToShard(() => base.Begin(action));

    /// <summary>Called by the world: queues the injection of a fault.</summary>
    public override void Fail(string path) => PostToShard(() => base.Fail(path));

    /// <summary>Called by the shard: queues an action for the world, at the shard's current time.</summary>
    public override void PostToWorld(Action action) => _outbound.Add(new(Runtime.Now, action));

    /// <summary>Called by the shard: queues an outgoing frame.</summary>
    public void Send(ShardLink link, LinkFrame frame) => _outbound.Add(new(Runtime.Now, null, link, frame));

    /// <summary>Called by the world: queues an action for the shard.</summary>
    public void PostToShard(Action action) => _inbound.Add(new(world.Now + Delay, action));

    /// <summary>Called by the world: queues an incoming frame.</summary>
    public void Arrive(ShardLink link, LinkFrame frame) => _inbound.Add(new(world.Now + Delay, null, link, frame));

    /// <summary>Called by the world: makes the events queued so far visible to the shard.</summary>
    public void PublishInbound() => _inbound.HandOver();

    /// <summary>Advances the shard's time.</summary>
    public void Run(DateTimeOffset until)
    {
        for (DateTimeOffset next = _inbound.First; next <= until; next = _inbound.First)
        {
            if (next > Runtime.Now)
                Runtime.Advance(next - Runtime.Now);
            _inbound.RunFirst(Arriving);
        }

        Runtime.Advance(until - Runtime.Now);
        _outbound.HandOver();
    }

    /// <summary>Runs the shard until it is idle, without advancing time.</summary>
    public void Settle()
    {
        Runtime.RunUntilIdle();
        _outbound.HandOver();
    }

    /// <summary>Called by the world: applies the shard's first pending event.</summary>
    public void ApplyNextOutbound() => _outbound.RunFirst(Leaving);
}
