using Akka.Actor;
using PeerPigeon.ActorKernel;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Transport;

namespace PeerPigeon.TestKit;

/// <summary>The environment of one run of a peer in virtual time. It touches no file, socket or other thread.</summary>
/// <param name="key">The key of this run, with or without a state directory.</param>
/// <param name="state">Its state directory; null if it has none.</param>
internal abstract class VirtualEnvironment(DeterministicRuntime runtime, IPeerKey key, ISignatureVerifier verifier, VirtualStateDirectory? state)
    : MeshEnvironment
{
    public sealed override TimeProvider Timers => runtime.TimeProvider;

    public sealed override Func<DateTimeOffset> WallClock => () => runtime.Now + ClockOffset;

    public override TaskScheduler Scheduler => runtime.Tasks;

    // A run must be the same on every machine.
    public sealed override long MemoryBytes => MemoryBudget.AmpleBytes;

    public sealed override bool ForwardsPorts => false;

    /// <summary>How far the peer's wall clock is ahead now.</summary>
    protected abstract TimeSpan ClockOffset { get; }

    public sealed override IPeerKey CreateKey() => key;

    public sealed override MessageCipher CreateCipher(Func<TimeSpan> monotonic) => new([], save: null, NewRandom()) { Monotonic = monotonic };

    public sealed override ISignatureVerifier GetVerifier(ActorSystem? system) => verifier;

    public sealed override bool HasRoster(string statePath) => state?.Roster.Profile is not null;

    public sealed override IStateDirectory? OpenState(PeerOptions options, bool isRoom) =>
        options.StatePath is null ? null : state?.Open(runtime.Tasks, NewRandom);
}
